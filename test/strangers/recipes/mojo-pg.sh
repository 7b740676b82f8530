export TEST_ONLINE=$URL
for name in crud database migrations pg_lite_app pubsub results; do timeout 60 perl "$FILES/t/$name.t"; done
