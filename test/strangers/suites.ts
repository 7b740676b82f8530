/**
 * The suites: from Debian 12, which fixes their versions, or by version from conda-forge. Each is run by the script of its name in
 * recipes/, which also says what is left out. Before one is added, read what it connects to: a case that reaches for another address
 * than the server's stays out.
 */
import type { Origin } from './obtain.ts'
import { checks, goTest, minitest, phpt, pytest, type Reader, tap, unittest } from './readers.ts'

export interface Suite extends Origin {
  readonly name: string
  /** With its version. */
  readonly what: string
  readonly read: Reader
}

const GO = ['golang-go', 'golang-github-lib-pq-dev']
const JACKC = [
  ...GO,
  'golang-github-stretchr-testify-dev',
  'golang-github-masterminds-semver-dev',
  ...['pgx-v4', 'pgconn', 'pgtype', 'pgmock'].map((name) => `golang-github-jackc-${name}-dev`),
]
const PHP = ['php-cli', 'php-pgsql']
const RUBY = ['ruby-pg', 'ruby-minitest']
const REDMINE_GEMS =
  'actionpack-xml-parser addressable bundler csv mail marcel mini-mime mocha net-ldap rails rbpdf request-store roadie-rails rotp rouge rqrcode zip'
const LOADER_MODULES = 'dbix-class-schema-loader dbd-pg test-deep test-differences test-exception test-warn'
const TRYTON_MODULES = 'dateutil defusedxml genshi lxml passlib pkg-resources polib relatorio sql werkzeug wrapt'
/** This build has the TPC's generators and queries in it. */
const DUCKDB = ['python-duckdb=1.0.0']
const PYTHON = ['python3-psycopg2']

export const SUITES: readonly Suite[] = [
  { name: 'lib-pq', what: 'Go driver, 1.10.7', needs: GO, read: goTest },
  {
    name: 'pgx',
    what: 'Go driver, version 4, with pgconn and pgtype',
    needs: JACKC,
    source: 'golang-github-jackc-pgtype',
    read: goTest,
  },
  { name: 'php-pgsql', what: "PHP 8.2's driver", needs: PHP, source: 'php8.2', read: phpt },
  { name: 'php-pdo', what: "PHP 8.2's PDO", needs: [...PHP, 'php-xml'], source: 'php8.2', read: phpt },
  {
    name: 'mojo-pg',
    what: 'Perl: Mojo::Pg 4.27 on DBD::Pg',
    needs: ['libmojo-pg-perl'],
    source: 'libmojo-pg-perl',
    read: tap,
  },
  {
    name: 'dbd-pg',
    what: "Perl's driver, 3.16",
    needs: ['libdbd-pg-perl', 'libtest-warn-perl'],
    source: 'libdbd-pg-perl',
    read: tap,
  },
  {
    name: 'pgjdbc',
    what: "Java's driver, 42.5",
    needs: ['default-jdk-headless', 'libpostgresql-jdbc-java', 'junit4', 'junit5', 'libhamcrest-java'],
    source: 'libpgjava',
    read: checks,
  },
  {
    name: 'psycopg2',
    what: 'Python driver, 2.9',
    needs: [...PYTHON, 'python3-pytest', 'python3-pytest-timeout'],
    source: 'psycopg2',
    read: pytest,
  },
  {
    name: 'pygresql',
    what: 'Python driver, 5.1',
    needs: ['python3-pygresql', 'python3-pytest'],
    source: 'pygresql',
    read: pytest,
  },
  {
    name: 'libpqxx',
    what: 'C++ driver, 6.4',
    needs: ['g++', 'libpqxx-dev', 'libpq-dev'],
    source: 'libpqxx',
    read: checks,
  },
  {
    name: 'ecpg',
    what: "PostgreSQL 15's embedded SQL in C, and libpq's pipelines",
    needs: ['gcc', 'libecpg-dev', 'libpq-dev'],
    source: 'postgresql-15',
    read: checks,
  },
  {
    name: 'psqlodbc',
    what: 'ODBC driver, 13.2, in four modes',
    needs: ['gcc', 'odbc-postgresql', 'unixodbc-dev'],
    source: 'psqlodbc',
    read: checks,
  },
  {
    name: 'doctrine-dbal',
    what: "PHP: Doctrine DBAL 3.6's functional tests, on both drivers",
    needs: [...PHP, 'php-xml', 'php-doctrine-dbal', 'phpunit'],
    source: 'php-doctrine-dbal',
    read: checks,
  },
  {
    name: 'schema-loader',
    what: 'Perl: DBIx::Class::Schema::Loader 0.07, which reads the catalogs',
    needs: LOADER_MODULES.split(' ').map((name) => `lib${name}-perl`),
    source: 'libdbix-class-schema-loader-perl',
    read: tap,
  },
  {
    name: 'sequel',
    what: 'Ruby ORM, 5.63',
    needs: [...RUBY, 'ruby-minitest-hooks', 'ruby-minitest-global-expectations'],
    source: 'ruby-sequel',
    read: minitest,
  },
  {
    name: 'active-record',
    what: "Rails 6.1's ORM, a part",
    needs: [...RUBY, 'ruby-activerecord', 'ruby-activejob', 'ruby-bcrypt', 'ruby-sqlite3'],
    source: 'rails',
    read: minitest,
  },
  {
    name: 'django',
    what: "Django 3.2's ORM and migrations, a part",
    needs: [...PYTHON, 'python3-django'],
    source: 'python-django',
    read: unittest,
  },
  { name: 'peewee', what: 'Python ORM, 3.14', needs: PYTHON, source: 'peewee', read: unittest },
  {
    name: 'storm',
    what: 'Python ORM, 0.25',
    needs: [...PYTHON, 'python3-storm', 'python3-fixtures'],
    read: unittest,
  },
  {
    name: 'sqlalchemy',
    what: "SQLAlchemy 1.4's suite for dialects",
    needs: [...PYTHON, 'python3-sqlalchemy', 'python3-pytest'],
    read: pytest,
  },
  {
    name: 'alembic',
    what: 'migration tool, 1.8: its suite for dialects',
    needs: [...PYTHON, 'python3-alembic', 'python3-pytest'],
    read: pytest,
  },
  {
    name: 'minion',
    what: 'Perl job queue, 10.25: its migrations, its benchmark',
    needs: ['libminion-perl', 'libmojo-pg-perl'],
    read: checks,
  },
  { name: 'check-postgres', what: 'monitoring, 2.25', needs: ['check-postgres'], read: checks },
  { name: 'pg-activity', what: 'monitoring, 3.0: its queries', needs: [], unpacked: ['pg-activity'], read: checks },
  {
    name: 'pgspecial',
    what: "pgcli's backslash commands, 2.0",
    needs: ['python3-pgspecial', 'python3-psycopg'],
    read: checks,
  },
  {
    name: 'zabbix',
    what: 'Zabbix 6.0: schema, data, upgrades',
    needs: [],
    unpacked: ['zabbix-server-pgsql'],
    read: checks,
  },
  {
    name: 'mediawiki',
    what: 'MediaWiki 1.39: installed, edited, updated',
    needs: [...PHP, 'php-mbstring', 'php-xml', 'php-intl'],
    unpacked: ['mediawiki', 'mediawiki-classes'],
    read: checks,
  },
  {
    name: 'redmine',
    what: 'Redmine 5.0: all migrations, some tests',
    needs: [...RUBY, ...REDMINE_GEMS.split(' ').map((name) => `ruby-${name}`)],
    source: 'redmine',
    read: (output) => ({ ...checks(output), ...minitest(output) }),
  },
  {
    name: 'ledgersmb',
    what: 'LedgerSMB 1.6: all migrations, the tests of its procedures',
    needs: ['postgresql-15-pgtap'],
    source: 'ledgersmb',
    read: tap,
  },
  {
    name: 'tryton',
    what: "Tryton 6.0's ORM, a part",
    needs: [...PYTHON, ...TRYTON_MODULES.split(' ').map((name) => `python3-${name}`)],
    source: 'tryton-server',
    read: unittest,
  },
  {
    name: 'gitea',
    what: 'Gitea 1.25: installed, its API and pages, all tables made anew',
    needs: ['curl', 'git'],
    conda: ['gitea=1.25.5'],
    read: checks,
  },
  {
    name: 'clients-18',
    what: "PostgreSQL 18's psql, pg_dump, pgbench, vacuumdb and reindexdb",
    needs: [],
    conda: ['postgresql=18.6'],
    read: checks,
  },
  {
    name: 'prefect',
    what: 'Prefect 3.6: all migrations up and down, its API over 10,000 runs',
    needs: [],
    conda: ['prefect=3.6.23', 'sqlalchemy=2.0'],
    read: checks,
  },
  {
    name: 'mlflow',
    what: 'MLflow 3.10: all migrations, searches and charts',
    needs: [],
    conda: ['mlflow-skinny=3.10.1', 'python=3.12', 'sqlalchemy=2.0', 'alembic', 'psycopg2', 'pandas', 'flask'],
    read: checks,
  },
  { name: 'sysbench', what: 'benchmark, 1.0.20, with a seed', needs: ['sysbench'], read: checks },
  { name: 'tpc-h', what: 'benchmark: 22 queries at scale 0.02', needs: [], conda: DUCKDB, read: checks },
  { name: 'tpc-ds', what: 'benchmark: 99 queries at scale 0.05', needs: [], conda: DUCKDB, read: checks },
]
