# Simulates the machines of the deployment guide. The machine 10.0.0.N has the address 127.0.0.N, and its files are
# in machines/N. Functions replace sudo, systemctl and scp, so nothing outside the working directory changes.
# They do not simulate users, groups or systemd's sandbox. The test process-deploy-install covers users and groups.

WORK=$PWD
METRICS=${CLIENT[m2]}
PORT_FLAGS="--client-port ${CLIENT[m1]} --peer-port ${PEER[m1]} --metrics-port $METRICS"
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
  sed -i -E 's#(^|[ =])/(opt|etc|var|usr/local)\b#\1$MACHINE/\2#g
    s/\bm[0-9]=10[0-9.]+/&,127.0.0.1/g; s/\b10\.0\.0\./127.0.0./g; s/deploy init/& $PORT_FLAGS/' "$BLOCKS"/*.sh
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
  local word
  for word; do
    if [[ $word == /* && $word != "$MACHINE"/* ]]; then echo "$word is outside the machine" >&2; return 1; fi
  done
  if [[ ${*:2:2} == "deploy install" ]]; then install_folder "$@"; else "$@"; fi
}

# With --root, `deploy install` only writes the files. So this links the program and starts the service.
install_folder() {
  local service
  service=$(basename "${!#}"/*.service .service)
  "$@" --root "$MACHINE"
  ln -sfn "$ARCHIVE" "$MACHINE/opt/quorate"
  ln -sf "$MACHINE/opt/quorate/quorate" "$MACHINE/usr/local/bin"
  test -n "${PID[$service-${MACHINE##*/}]:-}" || systemctl start "$service"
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
    restart\ *) stop "$process" ;;
    stop\ *) stop "$process"; return ;;
    start\ *) ;;
    *) echo "systemctl $* is not simulated" >&2; return 1 ;;
  esac
  file=$(unit_setting "$unit" EnvironmentFile)
  mapfile -t variables < <(unit_setting "$unit" Environment; sed -nE "s#=/(etc|var)/#=$MACHINE/\1/#; /^\w/p" "$MACHINE${file#-}")
  mkdir -p -m "$(unit_setting "$unit" StateDirectoryMode)" "$MACHINE/var/lib/$(unit_setting "$unit" StateDirectory)"
  : > "$WORK/$process.log"
  (
    unset "${!ETCDCTL_@}" AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
    export "${variables[@]}"
    eval "exec $MACHINE/usr/local/bin/$(unit_setting "$unit" ExecStart)"
  ) >> "$WORK/$process.log" 2>&1 &
  PID[$process]=$!
}
unit_setting() { sed -n "s#%S#$MACHINE/var/lib#; s/^$2=//p" "$1"; }
serves() { kill -0 "${PID[quorate-$1]}" || exit; logs "$WORK/quorate-$1" "ready to serve"; }
CLEAN_UP='tail -n 4 "$WORK"/*.log | cut -c 1-400'

# install_members N... runs the guide's commands for m1 on these machines, each with its own folder.
install_members() {
  local n
  for n; do
    on "$n"
    if [[ $n != 1 ]]; then mv "m$n" m1; fi
    block "Start the members"
  done
  on 9
}

# Copies and installs the folders of m1, m2 and m3 again.
reinstall_members() {
  block "Create the certificates" 2
  install_members 1 2 3
}

# Follows the deployment guide until auth is enabled, and ends on the admin machine.
deploy_cluster() {
  local n
  for n in 1 2 3 9; do on $n; block "Install Quorate"; done
  section "Create the certificates"
  install_members 1 2 3
  block "Run a backup"
  for n in 1 2 3; do await serves $n; done
  block "Enable auth"
  reinstall_members
  source ~/quorate-cluster/env.sh
  await shows "No problems"
}
