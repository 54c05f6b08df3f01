# Follows the page while clients write to the ports of its members. No write may be lost or wait long.
# Needs: etcd
node "$ROOT/suites/manual/migration-load-main.ts" 2379 12379 22379 32379 > load.log 2>&1 &
load=$!

# The page tells its reader to repeat these commands until they succeed.
substitute "etcdctl endpoint health" "await etcdctl endpoint health"
substitute "etcdctl member add" "await etcdctl member add"
for name in m3 m4; do
  promotion="etcdctl member promote \"\$(id $name)\""
  substitute "$promotion" "await eval '$promotion'"
done

section "Practice first"
await quorate migrate check > /dev/null
for heading in "1. Check" "2. Save a backup" "3. Migrate one member" "4. Verify" "5. Roll back one member"; do
  section "$heading"
done
for heading in "6. Migrate the others" "7. Go back to etcd"; do
  section "$heading"
  test "$(etcdctl get greeting --print-value-only)" = hello
done
for step in 1 2 3; do block "Replace members instead" "$step"; done
wait "$(cat m3.pid)" || true
rest

kill "$load"
wait "$load"
tail -n 1 load.log
