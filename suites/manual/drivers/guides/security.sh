# Runs the guide with the CA of the deployment guide, and checks that a renewal and a revocation need no restart.
# Builds on: docs/guides/deploy.md
source "$ROOT/suites/manual/drivers/guides/machines.bash"
deployment use_machines
deployment block "Create the certificates" 1
deployment block "Create the certificates" 2

block "Turn on TLS"
background m1 "Turn on TLS" 2
await logs m1 "ready to serve"
section "Turn on TLS"
block "Users and roles" 1
block "Users and roles" 2
failing "Users and roles" 3

has_new_certificate() {
  test "$(openssl s_client -connect 127.0.0.1:2379 -cert root.crt -key root.key < /dev/null | openssl x509)" = "$(< m1.crt)"
}
section "Renew a certificate"
await has_new_certificate

block "Revoke a certificate" 1
block "Revoke a certificate" 2
stop m1
: > m1.log
substitute "--name m1" "--name m1 $(grep -oP -- '--client-crl-file[^`]+' "$PAGE")"
background m1 "Turn on TLS" 2
await logs m1 "ready to serve"
quorate get greeting
block "Revoke a certificate" 3
is_refused() { ! env -u ETCDCTL_DIAL_TIMEOUT quorate get greeting; }
await is_refused
rest
stop m1
