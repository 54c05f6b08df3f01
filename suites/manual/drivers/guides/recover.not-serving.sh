# Lets m3 listen for its peers on the wrong port, and restarts it with the right one.
OUTAGE="A member runs but does not serve"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

boot
stop m3
start m3 --listen-peer-urls http://127.0.0.1:32380
symptom shows "cannot connect to m3"
logs status "the connection is refused"
on m3 "$OUTAGE"
await shows "No problems"
serves
