# Starts the page's member, and creates the user whose deletion the search must find.
default_urls
background m1 "Turn it on"
await logs m1 "ready to serve"
for login in root:secret alice:wonderland; do
  quorate user add "$login"
  quorate user grant-role "${login%:*}" root
done
quorate auth enable
rest
test "$(quorate --user root:secret get config/db --rev 2)" = postgres://db1
