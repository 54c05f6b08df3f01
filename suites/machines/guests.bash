# Runs virtual machines, and the manual's blocks on them. It builds on suites/manual/prelude.sh.
# Guest N has the address 10.0.0.N, and finds the files of MEDIA in /media/suite. This shell is at 10.0.0.254. It runs
# at full speed, so it does the waiting and the checking.

WORK=$PWD
MACHINE=host
VERSION=$(grep -m 1 -oP '"version": "\K[^"]+' "$ROOT/package.json")
SSH=(-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error -o ConnectTimeout=30 -o ServerAliveInterval=20)
CLEAN_UP='test -e passed || show_logs'
# With several threads, QEMU's emulation has locked up during a boot. And /dev/kvm can exist on a processor that lacks
# virtualization, where a guest then crashes.
ACCELERATOR=tcg,thread=single
if [[ -w /dev/kvm ]] && grep -qwE 'vmx|svm' /proc/cpuinfo; then ACCELERATOR=kvm; fi

# --- Time.

# The guests' clocks run this many times slower than real time. To them, the emulated processor then seems that much
# faster: their timers fire less often, and their timeouts last longer. In real time, an idle member takes a third of an
# emulated core, and four guests that boot together can exceed systemd's timeout for a disk.
SLOWDOWN=3
if [[ $ACCELERATOR == kvm ]]; then SLOWDOWN=1; fi
STARTED_MS=$(date +%s%3N)
# The kernel is told that its cycle counter runs faster than it does, and not to compare it with other clocks.
clock_flags() {
  ((SLOWDOWN == 1)) || awk "/^bogomips/ { printf \"tsc=reliable tsc_early_khz=%d\", \$3 * 500 * $SLOWDOWN; exit }" /proc/cpuinfo
}
guest_time() {
  local ms=$((STARTED_MS + ($(date +%s%3N) - STARTED_MS) / SLOWDOWN + ${DAYS_WRONG:-0} * 86400000))
  echo "@${ms%???}.${ms: -3}"
}
# Replaces NTP. A login takes seconds, so the time is sent only when the guest is ready for it.
set_clock() {
  test -e "$1.ready" || mkfifo "$1.ready"
  { read -r < "$1.ready"; guest_time; } |
    ssh "${SSH[@]}" "admin@10.0.0.$1" "sudo sh -c 'echo; read now; date --set \$now > /dev/null'" > "$1.ready"
}

# --- Power.

make_network() {
  ip link set lo up
  ip link add lan type bridge
  ip address add 10.0.0.254/24 dev lan
  ip link set lan up
  mkfs.ext4 -q -d "$MEDIA" media.img 2G > /dev/null
}

# power_on N starts a guest, on its old disk if it has one. ADDRESS gives it another last number, and
# DAYS_WRONG a wrong clock. On a busy host, the kernel's check of its timer can fail, and it then panics.
power_on() {
  local n=$1 address=10.0.0.${ADDRESS:-$1}
  if [[ ! -e /proc/sys/net/ipv4/conf/tap$n ]]; then ip tuntap add "tap$n" mode tap; ip link set "tap$n" master lan up; fi
  test -e "$n.qcow2" || qemu-img create -q -f qcow2 -F raw -b "$GUEST/disk.img" "$n.qcow2"
  test -e "$n.monitor.in" || mkfifo "$n.monitor".{in,out}
  # Under QEMU 7.2, a guest's kernel has panicked with corrupted flags after CMPXCHG16B, so the processor lacks it.
  qemu-system-x86_64 -accel "$ACCELERATOR" -cpu Westmere,-cx16 -m "${MEMORY_MB:-1536}" -nodefaults -display none \
    -kernel "$GUEST/vmlinuz" -initrd "$GUEST/initrd.img" -serial "file:$n.console" -monitor "pipe:$n.monitor" \
    -append "root=/dev/vda rw quiet console=ttyS0 mitigations=off no_timer_check $(clock_flags) net.ifnames=0 systemd.hostname=guest$n ip=$address::10.0.0.254:255.255.255.0::eth0:off" \
    -drive "file=$n.qcow2,if=virtio" -drive file=media.img,if=virtio,format=raw,readonly=on -device virtio-rng-pci \
    -netdev "tap,id=lan,ifname=tap$n,script=no,downscript=no" -device "virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:0$n" \
    -rtc "base=$(date --utc --date "$(guest_time)" +%FT%T)" > "$n.qemu" 2>&1 &
  PID[guest$n]=$!
}
# boot N... starts guests, and waits until they accept logins.
boot() { local n; for n; do power_on "$n"; done; for n; do await_boot "$n"; done; }
await_boot() { await is_up "$1" || { tail -n 30 "$1".{console,qemu}; return 1; }; set_clock "$1"; }
is_up() { remote "$1" true 2> /dev/null; }
# cut_power N... loses what the guests' kernels have not written.
cut_power() { local n; for n; do kill -KILL "${PID[guest$n]}"; done; for n; do await_off "$n"; done; }
power_off() { remote "$1" sudo systemctl poweroff || true; await_off "$1"; }
await_off() { wait "${PID[guest$1]}" 2> /dev/null || true; unset "PID[guest$1]"; }
reboot_guest() {
  local boot_id
  boot_id=$(remote "$1" cat /proc/sys/kernel/random/boot_id)
  remote "$1" sudo reboot || true
  await remote "$1" "! grep -q $boot_id /proc/sys/kernel/random/boot_id" 2> /dev/null
  set_clock "$1"
}

# --- Commands and blocks.

# remote N COMMAND runs a command as the user `admin`, and `as_root N` runs the script on its input.
remote() { ssh -n "${SSH[@]}" "admin@10.0.0.$1" "${@:2}"; }
as_root() { ssh "${SSH[@]}" "admin@10.0.0.$1" sudo bash -euo pipefail; }
# each "N..." FUNCTION [ARGUMENT...] calls the function for each of these machines at once, with N as its first argument.
each() {
  local n jobs=()
  for n in $1; do (trap - EXIT; "$2" "$n" "${@:3}") & jobs+=($!); done
  for n in "${jobs[@]}"; do wait "$n"; done
}

# page PATH chooses the page for `block` and `section`. They run on the machine that `on N [sudo]` or `on host` has chosen.
page() { BLOCKS=$PAGES/$1; }
on() { MACHINE=$1 SUDO=${2:-}; }
# block_on N HEADING [POSITION] and root_block_on run one block there.
block_on() { on "$1"; block "${@:2}"; }
root_block_on() { on "$1" sudo; block "${@:2}"; }
# A block gets a terminal, and begins with PROFILE, which stands for the reader's earlier commands.
run_line() {
  local script
  script="export NO_COLOR=1 ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s; ${PROFILE:-}"$'\n'$(< "$BLOCKS/$1.sh")
  echo "--- ${BLOCKS##*/}.md:$1 on $MACHINE"
  touch "$BLOCKS/$1.ran"
  if [[ $MACHINE == host ]]; then
    bash -euo pipefail -c "$script"
  else
    ssh -n -tt "${SSH[@]}" "admin@10.0.0.$MACHINE" "stty cols 200; $SUDO bash -euo pipefail -c ${script@Q}"
  fi 2>&1 | tee -a "$BLOCKS/$1.log"
}

# --- Waiting and checking.

# Polling takes time from the guests, so it is slow here.
POLL_SECONDS=3
# `not COMMAND` fails the driver if the command succeeds, which `! COMMAND` would not do.
not() { if "$@"; then return 1; fi; }
status_text() { quorate status --dial-timeout 5s --command-timeout 10s; }
shows() { status_text > status.log 2>&1 || true; grep -E -- "$1" status.log; }
# is_healthy [VOTERS] succeeds if `quorate status` lists that many voters, and no problem.
is_healthy() { shows "No problems found" > /dev/null && test "$(grep -cP '^\w.*\t(leader|follower)\t' status.log)" = "${1:-3}"; }
id_of() { grep -oP "^$1\s+\K\w+" status.log; }
leader() { grep -oP '^\S+(?=\t.*\tleader\t)' status.log; }
revision() { status_text | grep -oP '^Revision: \K\d+' || test "${PIPESTATUS[1]}" = 0; }
# backup_has ADDRESS REVISION reads the backup's metrics.
backup_has() {
  curl --silent --max-time 10 "$1:2381/metrics" | awk "/^quorate_backup_revision / { saved = \$2 } END { exit saved < $2 }"
}

# Between these two, a client writes a new key every PAUSE_MS. `check_writes` fails if one that was acknowledged is missing.
start_writes() {
  node "$ROOT/suites/machines/writer-main.ts" "writes/$SECONDS/" "${PAUSE_MS:-$((500 * SLOWDOWN))}" > writer.log 2>&1 &
  PID[writer]=$!
  await logs writer writing
}
check_writes() {
  kill -TERM "${PID[writer]}"
  await logs writer "longest pause"
  cat writer.log
  wait "${PID[writer]}"
}
# fill_memory PREFIX... writes long keys under each prefix, until the cluster refuses that for a member's memory.
fill_memory() {
  local padding n prefixes=("$@")
  padding=$(printf %0100000d 0)
  for n in {1..500}; do
    { echo; printf "put ${prefixes[n % $#]}/$n/%s/$padding x\n" 1 2 3 4 5; printf '\n\n'; } | quorate txn > put.log 2>&1 ||
      if logs put "near its memory limit"; then return; fi
  done
  false
}
# may_time_out COMMAND... is for a large deletion or compaction, which can take an emulated member longer than a client
# waits. Check its result afterwards.
may_time_out() { "$@" 2>&1 | tee slow.log || logs slow "may or may not have been applied"; }
has_no_jobs() { local keys; keys=$(quorate get --prefix jobs/ --keys-only --limit 1) && test -z "$keys"; }

show_logs() {
  local name
  test ! -e status.log || cat status.log
  for name in "${!PID[@]}"; do
    if [[ $name == guest* ]]; then remote "${name#guest}" "journalctl --lines 20 --quiet --exclude-identifier sshd-session | cut -c 1-400" || true; fi
  done
}

# run_cases FUNCTION... is the last line of a driver.
run_cases() {
  local _case _started
  make_network
  for _case; do
    _started=$SECONDS
    echo "=== $_case"
    "$_case"
    echo "=== $_case has passed in $((SECONDS - _started)) s"
  done
  touch passed
}
