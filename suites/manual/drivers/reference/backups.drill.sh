# Runs a drill beside a member that keeps running. The copy must have the data, and leave the backup unchanged.
# Needs: bucket age
source "$ROOT/suites/manual/drivers/guides/backups.bash"

one_member
quorate put greeting hello
back_up
substitute s3://my-bucket/production "$BACKUP"
quorate backup list "$BACKUP" --json > before.json
background drill "Run a drill"
await logs drill "ready to serve"
section "Run a drill"
stop drill
quorate backup list "$BACKUP" --json | cmp - before.json
