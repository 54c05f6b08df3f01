# Follows the guide on simulated machines. Then checks who is refused, the backup, and what Prometheus would scrape.
source "$ROOT/suites/manual/drivers/guides/machines.bash"
use_machines
deploy_cluster
scrape() { curl --silent --fail --noproxy '*' --output metrics.txt "http://$1/metrics"; }
has_snapshot() { scrape "127.0.0.9:$METRICS" && grep -q '^quorate_backup_snapshot_age_seconds [0-9]' metrics.txt; }
await has_snapshot
quorate backup verify "$MACHINE/var/lib/quorate-backup"
block "Check the cluster"
block "Add an application"
failing "Add an application" 2

# connects PORT [NAME] succeeds if m1 accepts a connection with the certificate NAME, or without one.
connects() { curl --silent --fail --noproxy '*' --cacert ca.crt ${2:+--cert $2.crt --key $2.key} "https://127.0.0.1:$1/version"; }
is_refused() { if connects "$@"; then echo "accepted: $*"; false; fi; }
cp quorate-cluster/{ca.*,apps/shop/shop.*,machines/m2/m2.*} .
connects 2379 shop
connects 2380 m2
cp shop.key stranger.key
openssl req -x509 -key stranger.key -subj /CN=quorate-member -addext subjectAltName=IP:127.0.0.1 -out stranger.crt
for port in 2379 2380; do is_refused $port; is_refused $port stranger; done
is_refused 2380 shop
# Only its common name distinguishes this certificate from a member's.
cp shop.key neighbor.key
openssl req -new -key neighbor.key -subj /CN=shop |
  openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 1 -extfile <(echo subjectAltName=IP:127.0.0.1) -out neighbor.crt
connects 2379 neighbor
is_refused 2380 neighbor

section "Set up alerts"
config=$MACHINE/etc/prometheus/prometheus.yml
if command -v promtool; then promtool check config "$config"; fi
for target in $(grep -oP '127\.[\d.:]+' "$config"); do scrape "$target"; done
scrape "127.0.0.1:$METRICS"
grep '^quorate_certificate_expiry_timestamp_seconds.*use="peer"' metrics.txt

served() { openssl s_client -connect 127.0.0.2:2379 -cert shop.crt -key shop.key < /dev/null | openssl x509; }
section "Renew the certificates"
block "Create the certificates" 2
install_members 2
test "$(served)" = "$(< quorate-cluster/machines/m2/m2.crt)"
test "$(served)" != "$(< m2.crt)"
