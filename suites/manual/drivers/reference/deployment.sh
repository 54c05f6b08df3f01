# Starts the page's member with a second one, which makes a quorum, and uses them as the discovery service.
substitute 10.0.0.2:2380 127.0.0.1:12380
substitute 10.0.0.3:2380 127.0.0.1:22380
substitute 10.0.0. 127.0.0.
export ETCDCTL_ENDPOINTS=127.0.0.1:2379
background m1 "The first start"
start m2
await logs m1 "ready to serve"

block "Through another cluster"
background d1 "Through another cluster" 2
await logs d1 "ready to serve"
quorate status --endpoints 127.0.0.4:2379 | grep '^d1.*leader'
crash d1 m1
