# Simulates the machines of the deployment guide. The machine 10.0.0.N has the address 127.0.0.N, and its files are
# in machines/N. Functions replace sudo, systemctl and scp, so nothing outside the working directory changes.
# They do not simulate users, groups or systemd's sandbox.

WORK=$PWD
ARCHIVE=quorate-v$(grep -m 1 -oP '"version": "\K[^"]+' "$ROOT/package.json")-linux-amd64
mkdir "$ARCHIVE"
ln -s "$ROOT/bin/quorate" "$ROOT/contrib" "$ARCHIVE"
for n in 1 2 3 4 9; do
  mkdir -p machines/$n/{home,opt,usr/local/bin,etc/default,etc/systemd/system,var/lib}
  tar -czf "machines/$n/home/$ARCHIVE.tar.gz" "$ARCHIVE"
done

# Rewrites the paths and addresses in all blocks. Connections on loopback come from 127.0.0.1, and members compare
# that address with the peer's certificate, so every member's certificate lists it too.
use_machines() {
  sed -i -E 's#([ =])/(opt|etc|var|usr/local)\b#\1$MACHINE/\2#g
    s/IP:10\./IP:127.0.0.1,&/; s/\b10\.0\.0\./127.0.0./g' "$BLOCKS"/*.sh
}

# `deployment COMMAND...` runs blocks of the deployment guide, in a driver that builds on that page.
# The output goes to a log, because its line numbers would be mistaken for those of the page under test.
deployment() {
  local BLOCKS=$BLOCKS/base
  "$@" > "$WORK/deployment.log"
}

# on N logs in to a machine.
on() {
  MACHINE=$WORK/machines/$1
  HOME=$MACHINE/home
  cd
}

sudo() {
  local word words=()
  if [[ $1 == useradd ]]; then return; fi
  for word; do
    if [[ $word == /* && $word != "$MACHINE"/* ]]; then echo "$word is outside the machine" >&2; return 1; fi
    if [[ $1 == install && $word == quorate ]]; then word=$(id -g); fi
    words+=("$word")
  done
  "${words[@]}"
}

scp() {
  local word paths=()
  for word; do
    if [[ $word =~ ^127\.0\.0\.([0-9]):(.*) ]]; then word=$WORK/machines/${BASH_REMATCH[1]}${BASH_REMATCH[2]:-/home}; fi
    paths+=("$word")
  done
  cp "${paths[@]}"
}

# The unit UNIT of machine N is the process UNIT-N, with its output in UNIT-N.log.
systemctl() {
  local unit=$MACHINE/etc/systemd/system/${!#}.service process=${!#}-${MACHINE##*/} file variables
  case "$1 ${2:-}" in
    "daemon-reload ") return ;;
    restart\ *) stop "$process" ;;
    stop\ *) stop "$process"; return ;;
    start\ * | "enable --now") ;;
    *) echo "systemctl $* is not simulated" >&2; return 1 ;;
  esac
  file=$(unit_setting "$unit" EnvironmentFile)
  mapfile -t variables < <(unit_setting "$unit" Environment; test -z "$file" || grep -s '^[^#]' "$MACHINE${file#-}")
  mkdir -p -m "$(unit_setting "$unit" StateDirectoryMode)" "$MACHINE/var/lib/$(unit_setting "$unit" StateDirectory)"
  : > "$WORK/$process.log"
  (
    unset "${!ETCDCTL_@}" AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
    exec env "${variables[@]}" "$MACHINE"/usr/local/bin/$(unit_setting "$unit" ExecStart)
  ) >> "$WORK/$process.log" 2>&1 &
  PID[$process]=$!
}
unit_setting() { sed -n "s#%S#$MACHINE/var/lib#; s/^$2=//p" "$1"; }
serves() { kill -0 "${PID[quorate-$1]}" || exit; logs "$WORK/quorate-$1" "ready to serve"; }
CLEAN_UP='tail -n 4 "$WORK"/*.log | cut -c 1-400'

# Follows the deployment guide until auth is enabled, and ends on the admin machine.
deploy_cluster() {
  local n
  for n in 1 2 3 9; do on $n; block "Install Quorate"; done
  section "Create the certificates"
  for n in 1 2 3; do
    on $n
    if [[ $n == 1 ]]; then block "Start the members"; else NAME=m$n IP=127.0.0.$n; fi
    block "Start the members" 2
    block "Start the members" 3
  done
  for n in 1 2 3; do await serves $n; done
  on 9
  cd quorate-ca
  block "Check the cluster"
  await shows "No problems"
  block "Check the cluster" 2
  block "Enable auth"
}
