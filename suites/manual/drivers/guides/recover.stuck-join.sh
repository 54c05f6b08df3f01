# Blocks the replacement of m3 with a dead learner that was added by hand.
OUTAGE="A join is stuck"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
await quorate member add m4 --learner --peer-urls http://127.0.0.1:32380
start m4 --initial-cluster "$CLUSTER,m4=http://127.0.0.1:32380" --initial-cluster-state existing
await shows "m4 is a learner"
crash m4 m3
rm -r data/m3
start m3 --join "$ETCDCTL_ENDPOINTS" --replace
symptom logs m3 "too many learner members"
section "$OUTAGE"
await logs m3 "joined the cluster as a voter"
serves
