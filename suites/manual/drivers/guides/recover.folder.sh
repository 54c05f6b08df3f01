# Loses all members twice, and restores the backup's folder each time. No member may restore the first copy again.
source "$ROOT/suites/manual/drivers/guides/outages.bash"

BACKUP=backup-folder
substitute 'data/$MACHINE-backup' "$BACKUP"
substitute "sudo systemctl stop quorate-backup" "stop backup"
substitute "sudo systemctl start quorate-backup" start_backup
substitute "sudo tar" tar
substitute "< quorate-backup.tar" '< $MACHINE.tar'
substitute "sync && rm quorate-backup.tar" 'sync && rm $MACHINE.tar'
scp() { local host=${2%:}; test "$(stat -c %a "$1")" = 600; cp "$1" "m${host##*.}.tar"; }
start_backup() {
  quorate backup run --to "$BACKUP" --wait-if-refused >> backup.log 2>&1 &
  PID[backup]=$!
}

save_and_lose() {
  await is_saved "$(revision_of config/mode "$1")"
  crash m1 m2 m3
  rm -r data/*
}
restore() {
  block "From a folder" 1
  for name in m1 m2 m3; do on "$name" "From a folder" 2; done
  serves
  test "$(quorate get config/mode)" = "$1"
}

boot
start_backup
await logs backup "Saved a snapshot"
save_and_lose first
restore first

# The operator has forgotten the last step, and the machines start again with the settings of the first restore.
await eval 'test "$(grep -c "Saved a snapshot" backup.log)" -ge 2'
save_and_lose second
for MACHINE in m1 m2 m3; do : > "$MACHINE.log"; systemctl start --no-block quorate; done
await grep -E "cannot use the backup|ready to serve" m?.log
test -z "$(grep "ready to serve" m?.log)"
stop m1 m2 m3
rm -r data/*
restore second
for name in m1 m2 m3; do on "$name" "From a folder" 3; done
test -z "$(find data -name 'snapshot-*')"
