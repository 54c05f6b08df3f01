# Replaces a member that has lost its WAL. Also runs the blocks that need only a healthy cluster.
OUTAGE="A member is down"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
section "The cluster is slow"
crash m3
rm -r data/m3/member/wal
symptom shows "m3 cannot be reached"
for step in 1 2 3; do on m3 "$OUTAGE" "$step"; done
await logs m3 "joined the cluster as a voter"
await shows "No problems"
block "Recover from an outage"
serves
