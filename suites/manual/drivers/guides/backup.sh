# Backs up three members to a bucket, and undoes a mistake twice: for some keys, and for the whole cluster.
# Needs: bucket
source "$ROOT/suites/manual/drivers/guides/recover-machines.bash"
source "$ROOT/suites/manual/drivers/guides/backups.bash"

make_mistake() {
  quorate del config/mode
  last=$(revision_of config/region wrong)
  await is_saved "$last"
}
restores_good() {
  quorate backup restore "$BACKUP" --time "$1" --prefix config/ --dry-run 2>&1 | grep "is revision $good\."
}
# The backup lags by some seconds, so this succeeds only once it covers a time after the good revision.
choose_yesterday() {
  yesterday=$(date --utc --date "3 seconds ago" +%FT%TZ)
  restores_good "$yesterday"
}

three_members
quorate put config/region eu
set_variables
background backup "Start the backup" 4
await logs backup "Saved a snapshot"
good=$(revision_of config/mode fast)
await choose_yesterday
make_mistake
section "Check that it works"

substitute "24h ago" "$yesterday"
substitute 2026-03-01T14:30:10.125Z "$yesterday"
section "Restore some keys"
test "$(quorate get config/region)" = eu

make_mistake
substitute 2026-03-01T14:30:00Z "$yesterday"
block "Restore the whole cluster" 1 > trial.log 2>&1
cat trial.log
substitute "--time 2026-03-01T14:30:00.000Z --bump-revision 62033138995289 --mark-compacted" "$(grep -oP 'each of them \K.*(?=\.)' trial.log)"
substitute m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380,m3=https://10.0.0.3:2380 "$CLUSTER"
substitute "NAME=m1 PEER_URL=https://10.0.0.1:2380" 'NAME=$MACHINE PEER_URL=http://127.0.0.1:${PEER[$MACHINE]}'
for step in 2 3 4; do
  for name in m1 m2 m3; do on "$name" "Restore the whole cluster" "$step"; done
done
await shows "No problems"
block "Restore the whole cluster" 5
test "$(quorate get config/region)" = eu

# The backup follows the restored cluster, and can still restore the time before.
await logs backup "Beginning a new series"
after=$(revision_of config/after restore)
test "$after" -gt $((last + 1000000))
await is_saved "$after"
restores_good "$yesterday"
stop backup

# A hint must not recommend a revision from before the backup began.
quorate put gone/key 1
quorate del gone/key
BACKUP=later
quorate backup run --to later > later.log 2>&1 &
await logs later "Saved a snapshot"
quorate backup restore later --prefix gone/ --dry-run > hint.log 2>&1
if logs hint "is before it"; then false; fi
