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
block "Add an application" 3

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
section "Change a setting"
section "Renew the certificates"
reinstall_members
grep QUOTA "$WORK/machines/2/etc/default/quorate"
test "$(served)" = "$(< quorate-cluster/machines/m2/m2.crt)"
test "$(served)" != "$(< m2.crt)"
cp quorate-cluster/apps/patroni/p* .
curl --silent --fail --noproxy '*' --cacert ca.crt --cert patroni.crt --key patroni.key \
  --data "{\"name\":\"patroni\",\"password\":\"$(< password)\"}" https://127.0.0.1:2379/v3/auth/authenticate | grep token

# The reference's steps for renewing the CA. Old and new files work together.
cp -a quorate-cluster saved
quorate deploy renew --ca
quorate deploy revoke patroni
quorate put kept yes
reinstall_members
connects 2379 shop

# The reference's steps for a lost admin machine, first with an outdated copy of the folder, and then without a copy.
recover_folder() {
  cp "$WORK/machines/1/etc/quorate/revoked.crl" quorate-cluster
  quorate deploy init --admin 127.0.0.9
  quorate deploy renew
  reinstall_members
  test "$(served)" = "$(< quorate-cluster/machines/m2/m2.crt)"
  test "$(quorate get kept)" = yes
  connects 2379 shop
  connects 2379 quorate-cluster/apps/shop/shop
  is_refused 2379 patroni
}
rm -r quorate-cluster
cp -a saved quorate-cluster
recover_folder
rm -r quorate-cluster
block "Create the certificates"
cat "$WORK/machines/1/etc/quorate/ca.crt" >> quorate-cluster/ca.crt
for place in . "$WORK"/machines/{1,2,3}/etc/quorate; do cp quorate-cluster/ca.crt "$place"; done
cp -a saved/apps quorate-cluster
quorate deploy auth
recover_folder

# Founders that have all lost their data wait, and do not form an empty cluster.
crash quorate-{1,2,3}
for n in 1 2 3; do
  on $n
  grep -x ETCD_INITIAL_CLUSTER_STATE=existing "$MACHINE/etc/default/quorate"
  rm -r "$MACHINE/var/lib/quorate"
  systemctl start quorate
done
for n in 1 2 3; do await logs "$WORK/quorate-$n" "until a member with a quorum responds"; done
