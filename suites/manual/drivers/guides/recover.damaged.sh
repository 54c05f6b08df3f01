# Lets m2 repair its overwritten backend, and then replaces m3, which a CORRUPT alarm names.
OUTAGE="Damaged data"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
stop m2
echo garbage | tee data/m2/member/backend/*/db.lmdb
start m2
symptom shows "has repaired its data"
id=$(printf %u "0x$(quorate member list | grep -w m3 | cut -f 1)")
curl --silent --fail http://127.0.0.1:2379/v3/maintenance/alarm \
  --data '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "'"$id"'"}'
symptom shows "The CORRUPT alarm blocks all writes"
add_plain_join m3
for step in 1 2 3; do on m3 "$OUTAGE" "$step"; done
await quorate status
serves
