# Runs the guide, and checks that a renewal and a revocation need no restart.
block "Turn on TLS"
background m1 "Turn on TLS" 2
await logs m1 "ready to serve"
cd ../..
section "Turn on TLS"
block "Users and roles" 1
block "Users and roles" 2
failing "Users and roles" 3

served() { openssl s_client -connect 127.0.0.1:2379 -cert root.crt -key root.key < /dev/null | openssl x509; }
cp root.crt first.crt
section "Renew a certificate"
test "$(served)" = "$(< machines/m1/m1.crt)"

# Both certificates of the stolen key work until that key is revoked.
cp root.crt second.crt
cp root.key stolen.key
connects() { curl --silent --fail --noproxy '*' --cacert ca.crt --cert "$1.crt" --key stolen.key https://127.0.0.1:2379/version; }
for name in first second; do connects $name; done
section "Revoke a certificate"
for name in first second; do if connects $name; then false; fi; done
stop m1
