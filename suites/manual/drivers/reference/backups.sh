# Restores from a backup folder, a snapshot and a crashed member's directory, and starts a member on each result.
source "$ROOT/suites/manual/drivers/guides/backups.bash"
BACKUP=backups

one_member
background backup "The running backup"
await logs backup "Saved a snapshot"
good=$(revision_of config/mode slow)
quorate del --prefix config/ --yes
await is_saved "$good"
stop backup
quorate backup verify backups
quorate backup list backups
quorate backup restore backups --revision "$good" --prefix config/ --yes
test "$(quorate get config/mode)" = slow

background backup "The running backup"
await is_saved "$(revision_of config/mode slow)"
stop backup
section "Raising the revision"
section "Single snapshots"
crash m1
mv data/m1 old
section "Restoring from a member's directory"

for directory in from-backup restored from-member; do
  rm m1.log
  one_member --data-dir "$directory"
  test "$(quorate get config/mode)" = slow
  stop m1
done
