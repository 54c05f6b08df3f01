# Compacts a key with three versions, and checks that only the current one remains.
default_urls
background m1 "Set a retention"
await logs m1 "ready to serve"
for value in a b c; do quorate put key $value; done
rest
test "$(quorate get key)" = c
(quorate get key --rev 3 2>&1 || true) | grep compacted
stop m1
