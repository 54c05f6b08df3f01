# Follows the page in three terminals, with the endpoints that `quorate dev` prints.
in_checkout
substitute "quorate " "node bin/quorate "
substitute "quorate dev" "quorate dev --port $DEV_PORT"
background dev "Start a cluster"
await logs dev "Ctrl-C stops them"
substitute 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 "$(grep -oP 'ETCDCTL_ENDPOINTS=\K\S+' dev.log)"
section "Write and read keys"
section "Look at the cluster"

background watch "Watch for changes"
await logs watch Watching
block "Watch for changes" 2
await logs watch DELETE
stop watch

substitute '"127.0.0.1:2379"' "\"${ETCDCTL_ENDPOINTS%%,*}\""
rest
stop dev
