# Loses all voters, and restores from the replica m4. The replica m5 is left running: it must exit and keep its data.
OUTAGE="Only replicas are left"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
CLIENT[m5]=42379 PEER[m5]=42380
for name in m4 m5; do start "$name" --join "$ETCDCTL_ENDPOINTS" --replica; done
for name in m4 m5; do await logs "$name" "ready to serve"; done
last=$(revision_of last write --endpoints 127.0.0.1:32379)
crash m1 m2 m3 m4
rm -r data/m1 data/m2/* data/m3/*

cp -a data/m4 replica
substitute https://10.0.0.1 http://127.0.0.1
add_join_settings m1
on m1 "$OUTAGE" 1
await quorate member list
test "$(quorate get last)" = write
test "$(revision_of probe 1)" -gt $((last + 1000000))

if wait "${PID[m5]}"; then false; fi
symptom logs m5 "this read replica may have the newest copy"
quorate snapshot status data/m5/member/snap/db

echo ETCD_REPLICA=true > m4.env
add_join_settings m2
add_plain_join m3
add_plain_join m4
for name in m2 m3 m4; do on "$name" "The quorum is lost" 3; done
await quorate get last --endpoints 127.0.0.1:32379
serves
