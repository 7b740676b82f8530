program=$BUILT/libpqxx
if [ ! -x "$program" ]; then
  mkdir -p "$BUILT"
  g++ -std=c++14 -w -I "$FILES/test" -I /usr/include/postgresql "$FILES"/test/{runner,test[0-9]*,unit/test_*}.cxx -lpqxx -lpq -o "$program"
fi
for name in $(cat "$FILES"/test/{test[0-9]*,unit/test_*}.cxx | grep -oP '^PQXX_REGISTER_TEST\(\K\w+' | sort -u); do
  # What the server does not support, the suite would pass over.
  run() { timeout 60 "$program" "$name" >output 2>&1 && grep -q '^Ran 1 test' output || { tail output; false; }; }
  check "$name" run
done
