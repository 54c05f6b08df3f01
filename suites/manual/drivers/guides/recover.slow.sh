# Starves the leader of CPU time. It counts as slow only while the event loops of its peers are hardly delayed.
# Needs: alone
OUTAGE="The cluster is slow"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

USUAL=(--auto-leader-transfer=false)
boot
quorate move-leader m1
(while :; do kill -STOP "${PID[m1]}"; sleep 0.38; kill -CONT "${PID[m1]}"; sleep 0.02; done) &
PID[starver]=$!
symptom shows "m1 is slow"
grep "m1 is slow: its event loop" status.log
section "$OUTAGE"
await shows "${CLIENT[m2]}"$'\tleader'
stop starver
kill -CONT "${PID[m1]}"
serves
