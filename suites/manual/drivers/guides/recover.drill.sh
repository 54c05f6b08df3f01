# Restores a copy beside the running cluster, which must leave the backup unchanged.
# Needs: bucket age
OUTAGE="Drills and forks"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
back_up
substitute s3://my-bucket/production "$BACKUP"
quorate backup list "$BACKUP" --json > before.json
start m4 --initial-cluster m4=http://127.0.0.1:32380 --restore-from "$BACKUP" --restore-identity key.txt
await quorate get config/mode --endpoints 127.0.0.1:32379
stop m4
quorate backup list "$BACKUP" --json | cmp - before.json
section "$OUTAGE"
serves
