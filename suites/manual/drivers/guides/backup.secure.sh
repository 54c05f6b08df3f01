# Backs up a member with TLS and auth, turns on encryption, and checks that only the key restores the newest data.
# Needs: bucket age
source "$ROOT/suites/manual/drivers/guides/backups.bash"

new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
openssl req -x509 "${new_key[@]}" -subj /CN=ca -keyout ca.key -out ca.crt
for name in server client; do
  openssl req "${new_key[@]}" -subj "/CN=$name" -keyout "$name.key" -out "$name.csr"
  openssl x509 -req -in "$name.csr" -CA ca.crt -CAkey ca.key -CAcreateserial -out "$name.crt" \
    -extfile <(echo subjectAltName=IP:127.0.0.1)
done
one_member --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 \
  --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth
set_variables
block "Start the backup" 3
quorate user add root:your-password
quorate user grant-role root root
quorate auth enable

background plain "Start the backup" 4
await logs plain "Saved a snapshot"
stop plain
if logs plain "cannot list the uploads"; then false; fi

block "Encrypt the backup" 1
background encrypted "Encrypt the backup" 2
await logs encrypted "Saved a snapshot"
good=$(revision_of config/mode fast)
await is_saved "$good" --identity key.txt
block "Encrypt the backup" 3
stop encrypted

if is_saved "$good"; then false; fi
quorate del config/mode
quorate backup restore "$BACKUP" --identity key.txt --revision "$good" --prefix config/ --yes
test "$(quorate get config/mode)" = fast
