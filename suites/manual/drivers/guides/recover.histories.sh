# Starts all members without their volumes, gives only m3 its volume back, and then returns to the first history.
OUTAGE="Members of another history"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
stop m1 m2 m3
mv data volumes
rm m?.log
three_members
quorate put greeting unwanted
stop m3
rm -r data/m3
mv volumes/m3 data/m3
start m3
symptom logs m3 "keep all of these directories"

substitute /mnt/volume/quorate 'volumes/$MACHINE'
block "$OUTAGE" 1
for name in m1 m2; do on "$name" "$OUTAGE" 2; done
for name in m1 m2 m3; do on "$name" "$OUTAGE" 3; done
await quorate status
quorate snapshot status unwanted.db
serves
