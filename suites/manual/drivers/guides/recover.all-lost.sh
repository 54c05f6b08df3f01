# Loses all members twice: they restore an encrypted bucket by themselves, and then get an earlier revision by hand.
# Needs: bucket age
OUTAGE="All members are lost"
source "$ROOT/suites/manual/drivers/guides/outages.bash"

lose() { crash m1 m2 m3; rm -r data; shows "No member responds"; }
boot
back_up
substitute s3://my-bucket/production "$BACKUP"
substitute /etc/quorate/ ./
substitute "-g quorate" "-g $(id -g)"
substitute your-key-id "$AWS_ACCESS_KEY_ID"
substitute your-secret "$AWS_SECRET_ACCESS_KEY"
substitute https://s3.example.com "$AWS_ENDPOINT_URL_S3"
lose
symptom logs status "No member responds"
for name in m1 m2 m3; do
  on "$name" "From a bucket" 1
  echo ETCD_RESTORE_IDENTITY=key.txt >> "$name.env"
  AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY= on "$name" "From a bucket" 2
done
await quorate status
test "$(quorate get config/mode)" = wrong
serves

lose
restore() {
  quorate backup restore "$BACKUP" --identity key.txt --name "$1" --data-dir "data/$1" --initial-cluster "$CLUSTER" \
    --initial-advertise-peer-urls "http://127.0.0.1:${PEER[$1]}" "${@:2}"
}
if restore m1 --revision "$GOOD" 2> refusal.log; then false; fi
for name in m1 m2 m3; do
  restore "$name" $(grep '^  --revision' refusal.log)
  start "$name"
done
await quorate status
test "$(quorate get config/mode)" = fast
serves
