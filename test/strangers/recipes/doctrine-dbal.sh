# The functional tests through both of PHP's drivers, without the one that names another host and those of other databases' drivers.
cp -r "$FILES/tests" .
rm -r tests/Functional/Driver/{IBMDB2,Mysqli,OCI8,SQLSrv,SQLite3,PDO/{MySQL,OCI,SQLSrv,SQLite}}
cat >bootstrap.php <<'PHP'
<?php
require 'Doctrine/DBAL/autoload.php';
require 'Doctrine/Deprecations/PHPUnit/VerifyDeprecations.php';
spl_autoload_register(function ($class) {
  $file = strtr($class, ['Doctrine\\DBAL\\Tests' => 'tests', '\\' => '/']) . '.php';
  if (is_file($file)) require $file;
});
$GLOBALS['db_dbname'] = 'doctrine_tests';
foreach (['driver' => 'DRIVER', 'host' => 'PGHOST', 'port' => 'PGPORT', 'user' => 'PGUSER'] as $name => $variable) $GLOBALS["db_$name"] = getenv($variable);
PHP
for driver in pdo_pgsql pgsql; do
  DRIVER=$driver phpunit --no-configuration --bootstrap bootstrap.php --filter '/^(?!.*testInvalidHost)/' --log-junit $driver.xml tests/Functional
  php -r 'foreach (simplexml_load_file("$argv[1].xml")->xpath("//testcase[not(failure|error|skipped|warning)]") as $case)
    echo "passed: $argv[1] ", substr($case["class"], 31), "::", $case["name"], "\n";' $driver
done
