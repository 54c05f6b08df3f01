# Follows the guide on simulated machines. Then checks who is refused, the backup, and what Prometheus would scrape.
source "$ROOT/suites/manual/drivers/guides/machines.bash"
use_machines
deploy_cluster
block "Enable auth" 2
failing "Enable auth" 3
quorate auth status | grep -iE 'true|enabled'

# connects PORT [NAME] succeeds if m1 accepts a connection with the certificate NAME, or without one.
connects() { curl --silent --fail --noproxy '*' --cacert ca.crt ${2:+--cert $2.crt --key $2.key} "https://127.0.0.1:$1/version"; }
is_refused() { if connects "$@"; then echo "accepted: $*"; false; fi; }
connects 2379 shop
connects 2380 m2
openssl req -x509 -key shop.key -subj /CN=quorate-member -addext subjectAltName=IP:127.0.0.1 -out stranger.crt
cp shop.key stranger.key
for port in 2379 2380; do is_refused $port; is_refused $port stranger; done
is_refused 2380 shop
# Only its common name distinguishes this certificate from a member's.
bash <(sed s/=quorate-member/=shop/ sign.sh) neighbor IP:127.0.0.1
connects 2379 neighbor
is_refused 2380 neighbor

scrape() { curl --silent --fail --noproxy '*' --output metrics.txt "http://$1/metrics"; }
has_snapshot() { scrape 127.0.0.9:2381 && grep -q '^quorate_backup_snapshot_age_seconds [0-9]' metrics.txt; }
block "Run a backup"
await has_snapshot
block "Run a backup" 2

substitute '- $MACHINE' "- $MACHINE"
section "Set up alerts"
if command -v promtool; then promtool check config prometheus.yml; fi
for target in $(grep -oP '127[\d.:]+' prometheus.yml); do scrape "$target"; done
scrape 127.0.0.1:2381
grep '^quorate_certificate_expiry_timestamp_seconds.*use="peer"' metrics.txt
