# Builds the cluster of the deployment guide, and replaces m3 twice: on its own machine, and then on a new one.
# Then gives m3 a new address, and finally all members at once.
# Builds on: docs/guides/deploy.md
source "$ROOT/suites/manual/drivers/guides/machines.bash"
use_machines
deployment use_machines
deployment deploy_cluster
quorate put kept yes

# check_replacement N checks that m3 on machine N is one of three voters, and has a new ID and the data.
check_replacement() {
  await serves "$1"
  await shows "No problems"
  test "$(grep -cP '\t(leader|follower)\t' status.log)" = 3
  test "$(id_of_m3)" != "$old_id"
  test "$(quorate get kept --consistency s --endpoints "https://127.0.0.$1:2379")" = yes
}
id_of_m3() { grep -oP '^m3\s+\K\w+' status.log; }

old_id=$(id_of_m3)
on 3
# These are the steps of "A member is down" in recover.md. The deployed settings must be enough for them.
systemctl stop quorate
mv "$MACHINE/var/lib/quorate" "$MACHINE/var/lib/quorate.old"
systemctl start --no-block quorate
check_replacement 3

old_id=$(id_of_m3)
crash quorate-3
on 9
block "Under systemd, on a new machine" 1
on 4
block "Under systemd, on a new machine" 2
declare -A MACHINE_OF=([m1]=1 [m2]=2 [m3]=4)
# reinstall NAME logs in to a member's machine, and installs its current folder.
reinstall() {
  on "${MACHINE_OF[$1]}"
  quorate deploy install "$WORK/machines/9/home/quorate-cluster/machines/$1" --root "$MACHINE"
}
for name in m1 m2; do reinstall $name; done
check_replacement 4

old_id=$(id_of_m3)
on 9
section "Change an address"
reinstall m3
systemctl restart quorate
await serves 4
await shows "No problems"
test "$(id_of_m3)" = "$old_id"

quorate put kept still
crash quorate-{1,2,4}
on 9
for n in 1 2 3; do quorate deploy member "m$n=127.0.0.1$n,127.0.0.1" --replace; done
source ~/quorate-cluster/env.sh
for name in m1 m2 m3; do reinstall $name; systemctl start quorate; done
find_best() {
  quorate status --json > status.json || true
  best=$(node -p 'const { members, recovery: { survivors } } = require("./status.json");
    assert.equal(survivors.length, 3);
    members.find(({ id }) => id === survivors[0].id).name')
}
await find_best
stop quorate-{1,2,4}
for name in m1 m2 m3; do
  on "${MACHINE_OF[$name]}"
  if [[ $name == "$best" ]]; then
    echo ETCD_FORCE_NEW_CLUSTER=true >> "$MACHINE/etc/default/quorate"
  else
    rm -r "$MACHINE/var/lib/quorate"
  fi
  systemctl start quorate
done
for n in 1 2 4; do await serves $n; done
await shows "No problems"
test "$(grep -cP '\t(leader|follower)\t' status.log)" = 3
test "$(quorate get kept)" = still
