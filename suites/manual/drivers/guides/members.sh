# Replaces, adds and removes a member, and adds a replica, in a cluster without TLS.
substitute 10.0.0.2:2379 127.0.0.1:12379
substitute 10.0.0.3:2379 127.0.0.1:22379
substitute 10.0.0.3:2380 127.0.0.1:22380
substitute 10.0.0. 127.0.0.
three_members --auto-compaction-retention 1h
quorate put kept yes
stop m3
rm -r data/m3
await shows $'\tleader\t'
failing "Replace a dead member"

background new-m3 "Without systemd"
await logs new-m3 "ready to serve"
await shows "No problems"
section "Check the result"
test "$(quorate get kept --consistency s --endpoints 127.0.0.1:22379)" = yes

background m4 "Add a member"
await logs m4 "ready to serve"
await shows "No problems"
grep -E '^m4.*(follower|leader)' status.log
section "Remove a member"
wait "${PID[m4]}" || true

background r1 "Add a read replica"
await logs r1 "ready to serve"
section "Add a read replica"
quorate member list --endpoints 127.0.0.5:2379 | grep -P '\tr1\tstarted\treplica\t'
crash r1 new-m3
