# Follows the guides for systemd on four guests: m1, m2 and m3 at 10.0.0.1 to 10.0.0.3, and the admin machine at 10.0.0.9.

PROFILE='test ! -e ~/quorate-cluster/env.sh || source ~/quorate-cluster/env.sh'

copy_archives() { remote "$1" ln -s '/media/suite/*.tar.gz' .; }
# install_member N [NAME] runs the guide's commands for m1 on machine N, with its own folder.
install_member() {
  if [[ $1 != 1 ]]; then remote "$1" mv "${2:-m$1}" m1; fi
  block_on "$1" "Start the members"
}
install_members() { page guides/deploy; block_on 9 "Create the certificates" 2; each "1 2 3" install_member; }
# Gives this shell the administrator's login.
connect() {
  remote 9 tar -c -C quorate-cluster ca.crt root.crt root.key | tar -x
  export ETCDCTL_CACERT=$WORK/ca.crt ETCDCTL_CERT=$WORK/root.crt ETCDCTL_KEY=$WORK/root.key
  export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
}
journal_has() { remote "$1" journalctl --boot --quiet --unit quorate | grep -m 1 -E -- "$2" > /dev/null || test "${PIPESTATUS[1]}" = 0; }
add_setting() { as_root "$1" <<< "echo $2 >> /etc/default/quorate; systemctl restart quorate"; }
is_backed_up() { backup_has 10.0.0.9 "$1"; }

deploy_cluster() {
  page guides/deploy
  boot 1 2 3 9
  each "1 2 3 9" copy_archives
  each "1 2 3 9" block_on "Install Quorate"
  block_on 9 "Create the certificates"
  install_members
  block_on 9 "Run a backup"
  connect
  await is_healthy
  block_on 9 "Enable auth"
  quorate put kept yes
}

# --- The cases.

upgrade_from_0_7_0() {
  local n
  page guides/deploy
  substitute "v$VERSION" v0.7.0
  deploy_cluster
  substitute v0.7.0 "v$VERSION"
  each "1 2 3 9" block_on "Install Quorate"
  page guides/upgrade
  await is_healthy
  on 9
  section Prepare
  start_writes
  for n in 1 2 3; do
    root_block_on $n "Upgrade each member" 1
    remote $n sudo ln -sfn "quorate-v$VERSION-linux-amd64" /opt/quorate
    root_block_on $n "Upgrade each member" 2
    await is_healthy
  done
  as_root 9 <<< "ln -sfn quorate-v$VERSION-linux-amd64 /opt/quorate; systemctl restart quorate-backup"
  block_on 9 "Upgrade each member" 3
  check_writes
  not shows '0\.7\.0'
  await is_backed_up "$(revision)"
  cut_power 1 2 3 9
  rm ./*.qcow2
}

deploy() {
  deploy_cluster
  install_members
  await is_healthy
  block_on 9 "Check the cluster"
  block_on 9 "Add an application"
  failing "Add an application" 2
}

power_cut_of_all_machines() {
  start_writes
  await is_backed_up "$(revision)"
  cut_power 1 2 3 9
  boot 1 2 3 9
  check_writes
  await is_healthy
  await is_backed_up "$(revision)"
}

reboot_of_the_leader() {
  local name id
  await is_healthy
  name=$(leader) id=$(id_of "$(leader)")
  start_writes
  reboot_guest "${name#m}"
  await is_healthy
  check_writes
  test "$(id_of "$name")" = "$id"
  not journal_has "${name#m}" "unclean"
}

audit_log_under_logrotate() {
  add_setting 1 ETCD_AUDIT_LOG=/var/log/quorate/audit.log
  await is_healthy
  page guides/audit
  root_block_on 1 logrotate
  ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 start_writes
  for _ in 1 2 3 4; do
    await remote 1 sudo grep -q KV.Put /var/log/quorate/audit.log
    remote 1 sudo logrotate --force /etc/logrotate.d/quorate
  done
  check_writes
  remote 1 sudo systemctl restart quorate
  remote 1 "sudo sh -c 'quorate audit /var/log/quorate/audit.log --prefix writes/'" > audit.log
  not grep GAP audit.log
  (($(grep -c 'KV.Put.*ok' audit.log) >= $(grep -oP '^\d+(?= writes)' writer.log)))
}

lost_quorum() {
  local n
  await is_healthy
  quorate get kept --endpoints https://10.0.0.2:2379
  for n in 1 3; do as_root $n <<< "systemctl kill --signal KILL quorate; systemctl stop quorate"; done
  await shows "The best survivor is m2"
  page guides/recover
  root_block_on 2 "The quorum is lost" 1
  await shows $'^m2\t.*\tleader\t'
  root_block_on 2 "The quorum is lost" 2
  each "1 3" root_block_on "The quorum is lost" 3
  await is_healthy
  test "$(quorate get kept)" = yes
}

all_members_lost() {
  local n
  quorate put kept still
  await is_backed_up "$(revision)"
  for n in 1 2 3; do
    as_root $n <<< "systemctl stop quorate; rm -r /var/lib/quorate; sed -i /ETCD_INITIAL_CLUSTER_STATE/d /etc/default/quorate"
  done
  page guides/recover
  block_on 9 "From a folder" 1
  each "1 2 3" root_block_on "From a folder" 2
  await is_healthy
  each "1 2 3" root_block_on "From a folder" 3
  test "$(quorate get kept)" = still
  await is_backed_up "$(revision)"
}

replacement_on_the_same_machine() {
  local id
  await is_healthy
  id=$(id_of m3)
  page guides/recover
  root_block_on 3 "A member is down" 1
  root_block_on 3 "A member is down" 3
  await is_healthy
  test "$(id_of m3)" != "$id"
}

# Plugs a disk into the running guest 3.
attach_volume() {
  printf '%s\n' "drive_add 0 if=none,id=volume,format=raw,file=volume.img" "device_add virtio-blk-pci,drive=volume" > 3.monitor.in
  await remote 3 test -b /dev/vdc
}

own_volume_that_is_missing_at_a_boot() {
  local id
  await is_healthy
  id=$(id_of m3)
  truncate --size 2G volume.img
  attach_volume
  page reference/deployment
  substitute /dev/nvme1n1 /dev/vdc
  substitute nofail nofail,x-systemd.device-timeout=30
  root_block_on 3 "Data on its own volume"
  await is_healthy
  start_writes
  cut_power 3
  boot 3
  await journal_has 3 "Dependency failed"
  shows "m3 cannot be reached"
  remote 3 'test -z "$(sudo ls -A /var/lib/quorate)"'
  attach_volume
  remote 3 sudo systemctl start quorate
  await is_healthy
  check_writes
  test "$(id_of m3)" = "$id"
  remote 3 findmnt --types xfs /var/lib/quorate
}

address_that_comes_late() {
  power_off 1
  ADDRESS=101 power_on 1
  await_boot 101
  await remote 101 'test "$(systemctl show --value --property NRestarts quorate)" -gt 1'
  journal_has 101 "10.0.0.1"
  as_root 101 <<< "ip address add 10.0.0.1/32 dev eth0; ip route change 10.0.0.0/24 dev eth0 src 10.0.0.1"
  await is_healthy
}

clock_that_is_a_day_wrong() {
  local lease days
  lease=$(quorate lease grant 3600 | cut -d ' ' -f 2)
  quorate put leased yes --lease "$lease"
  for days in -1 1; do
    power_off 1
    DAYS_WRONG=$days power_on 1
    await is_up 1
    await shows "^(Error: m1 .*its clock|Warning: The time at m1)"
    set_clock 1
    await is_healthy
  done
  test "$(quorate get leased)" = yes
}

memory_max() {
  as_root 1 <<< "systemctl set-property quorate MemoryMax=512M; systemctl restart quorate"
  await is_healthy
  fill_memory jobs
  await shows "m1 has reached its memory limit"
  page guides/recover
  may_time_out block_on 9 Memory 1
  await has_no_jobs
  substitute 4711 "$(revision)"
  may_time_out block_on 9 Memory 2
  await quorate put kept again
  test "$(remote 1 systemctl show --value --property NRestarts quorate)" = 0
}

replacement_on_a_new_machine() {
  local id
  await is_healthy
  id=$(id_of m3)
  cut_power 3
  boot 4
  copy_archives 4
  page guides/members
  block_on 9 "Under systemd, on a new machine" 1
  block_on 4 "Under systemd, on a new machine" 2
  ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS/10.0.0.3/10.0.0.4}
  page guides/deploy
  substitute 10.0.0.3: 10.0.0.4:
  block_on 9 "Create the certificates" 2
  each "1 2" install_member
  await is_healthy
  test "$(id_of m3)" != "$id"
  test "$(quorate get kept --consistency s --endpoints https://10.0.0.4:2379)" = "$(quorate get kept)"
}

run_cases upgrade_from_0_7_0 deploy power_cut_of_all_machines reboot_of_the_leader audit_log_under_logrotate lost_quorum \
  all_members_lost replacement_on_the_same_machine own_volume_that_is_missing_at_a_boot address_that_comes_late \
  clock_that_is_a_day_wrong replacement_on_a_new_machine memory_max
