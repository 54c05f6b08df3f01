# Writes a key through the gateway and reads it through the gRPC proxy, with one member behind them.
substitute 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 127.0.0.1:2379
one_member
listens() { (: < "/dev/tcp/127.0.0.1/$1") 2> /dev/null; }
background gateway "The gateway"
background proxy "The gRPC proxy"
await listens 52379
await listens 42379
rest
stop gateway proxy
