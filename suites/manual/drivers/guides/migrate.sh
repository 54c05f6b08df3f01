# Follows the page while clients write to the ports of its members. No write may be lost or wait long.
# Needs: etcd
node "$ROOT/suites/dist/manual/migration-load-main.js" 2379 12379 22379 32379 > load.log 2>&1 &
load=$!
rest
kill "$load"
wait "$load"
tail -n 1 load.log
