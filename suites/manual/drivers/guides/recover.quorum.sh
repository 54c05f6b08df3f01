# Kills m1 and m3, deletes the data of m1, and forces a new cluster from m2.
OUTAGE="The quorum is lost"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
quorate get greeting --endpoints 127.0.0.1:12379
last=$(revision_of last write)
crash m1 m3
rm -r data/m1/*
symptom shows "The cluster has no leader"
await shows "The best survivor is m2"
add_join_settings m1
add_plain_join m3
on m2 "$OUTAGE" 1
await quorate status
on m2 "$OUTAGE" 2
for name in m1 m3; do on "$name" "$OUTAGE" 3; done
await has_three_voters
test "$(revision_of probe 1)" -gt $((last + 1000000))
serves
