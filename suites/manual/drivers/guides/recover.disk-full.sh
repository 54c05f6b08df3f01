# Fills the small file system of m3, and moves that member to a larger one.
# Needs: mount
OUTAGE="A disk is full"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

mkdir data larger
mount -t tmpfs -o size=200m tmpfs data
CLEAN_UP='umount --lazy data'
export ETCDCTL_ENDPOINTS=127.0.0.1:2379,127.0.0.1:12379,127.0.0.1:22379
start m1 --data-dir larger/m1
start m2 --data-dir larger/m2
start m3
await shows "No problems"
quorate put greeting hello

fallocate --length "$(($(df --output=avail -B 1 data | tail -n 1) - 40000000))" data/ballast
symptom shows "is low on disk space"
cat /dev/zero > data/rest || true
symptom logs m3 "the disk is full"
await quorate put meanwhile 1
quorate status || true

substitute /mnt/large/quorate larger/m3
on m3 "$OUTAGE"
await quorate status
serves
