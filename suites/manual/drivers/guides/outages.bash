# Shared by the drivers of recover.md. Each causes the outage of one section, waits for the symptom that the page's
# table quotes, follows the section, and checks that the cluster serves its data again.
DRIVERS=$ROOT/suites/manual/drivers/guides
source "$DRIVERS/recover-machines.bash"
source "$DRIVERS/backups.bash"
substitute /etc/default/quorate '$MACHINE.env'
substitute "$(grep -ohP 'ETCD_JOIN=\K\S+' "$BLOCKS"/*.sh)" '$ETCDCTL_ENDPOINTS'

# Every section must have a driver, which names it in OUTAGE.
diff <(sed -n 's/^## //p' "$PAGE" | sort) <(sed -n 's/^OUTAGE="\(.*\)"$/\1/p' "$DRIVERS"/recover.*.sh | sort)

# symptom COMMAND... TEXT checks that the table of symptoms quotes the text, and waits until the command finds it.
symptom() {
  sed -n '/^## /q; /^|/p' "$PAGE" | grep -F "\"${*: -1}\"" || { echo "the table does not quote \"${*: -1}\""; false; }
  await "$@"
}
refuses() { ! quorate put probe 1 2> refusal.log && grep -F "$1" refusal.log; }
current_revision() { shows "Revision: " | grep -oP 'Revision: \K\d+'; }
has_three_voters() { test "$(quorate member list | grep -c voter)" = 3; }

# The page's join settings include ETCD_REPLACE. A member whose name is free must also be able to join without that.
add_join_settings() { on "$1" "A member is down" 2; }
add_plain_join() { echo "ETCD_JOIN=$ETCDCTL_ENDPOINTS" >> "$1.env"; }

boot() {
  three_members
  quorate put greeting hello
}
serves() {
  local name
  await quorate put probe 1
  for name in m1 m2 m3; do
    await quorate get greeting --endpoints "127.0.0.1:${CLIENT[$name]}" > value.txt
    test "$(cat value.txt)" = hello
  done
  await has_three_voters
}
