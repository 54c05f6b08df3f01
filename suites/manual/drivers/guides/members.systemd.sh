# Builds the cluster of the deployment guide, and replaces m3 twice: on its own machine, and then on a new one.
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
  test "$(grep -cE 'leader|follower' status.log)" = 3
  test "$(id_of_m3)" != "$old_id"
  test "$(quorate get kept --consistency s --endpoints "https://127.0.0.$1:2379")" = yes
}
id_of_m3() { grep -oP '^m3\s+\K\w+' status.log; }

old_id=$(id_of_m3)
on 3
section "Under systemd, on the same machine"
check_replacement 3

old_id=$(id_of_m3)
crash quorate-3
on 9
block "Under systemd, on a new machine" 1
on 4
block "Under systemd, on a new machine" 2
check_replacement 4
