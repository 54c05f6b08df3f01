# Helpers for drivers that make a backup at the location in BACKUP.

# revision_of KEY VALUE [FLAG...] writes a key and prints the revision of that write.
revision_of() { quorate put "$@" --json | tr -dc 0-9; }
# is_saved REVISION [FLAG...] succeeds once the backup can restore that revision.
is_saved() { quorate backup restore "$BACKUP" --revision "$@" --prefix config/ --dry-run; }

# Makes an encrypted backup in the bucket. In it, config/mode is `fast` at the revision GOOD, and `wrong` afterwards.
back_up() {
  BACKUP=$BUCKET/cluster
  age-keygen -o key.txt
  quorate backup run --to "$BACKUP" --encrypt-to "$(age-keygen -y key.txt)" >> backup.log 2>&1 &
  PID[backup]=$!
  await logs backup "Saved a snapshot"
  await quorate backup verify "$BACKUP" --identity key.txt
  GOOD=$(revision_of config/mode fast)
  await is_saved "$(revision_of config/mode wrong)" --identity key.txt
  stop backup
}

# Sets the variables of backup.md for the running cluster and the test's bucket, which is a service other than AWS.
set_variables() {
  substitute "$(grep -ohP 'ETCDCTL_ENDPOINTS=\K\S+' "$BLOCKS"/*.sh)" "$ETCDCTL_ENDPOINTS"
  substitute your-key-id "$AWS_ACCESS_KEY_ID"
  substitute your-secret "$AWS_SECRET_ACCESS_KEY"
  substitute s3://my-bucket "$BUCKET"
  substitute https://s3.example.com "$AWS_ENDPOINT_URL_S3"
  block "Start the backup" 1
  block "Start the backup" 2
  test "$AWS_ENDPOINT_URL" = "$AWS_ENDPOINT_URL_S3"
  unset AWS_ENDPOINT_URL_S3
}
