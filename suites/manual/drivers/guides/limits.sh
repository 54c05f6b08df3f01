# Starts the page's member, and waits for the reload before the write that must be refused.
default_urls
block "Write the rules"
background m1 "Write the rules" 2
await logs m1 "ready to serve"
section "See what they would do"
block "Enforce them"
is_refused() { ! quorate put "/team-a/probe-$((++probes))" 1; }
probes=0
await is_refused
failing "Enforce them" 2
quorate del /team-a/ --prefix
quorate put /team-a/d 1
