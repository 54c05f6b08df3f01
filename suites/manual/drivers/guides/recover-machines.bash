# Stands in for machines that each run one member under contrib/quorate.service, for the pages on backups and recovery.
# `on NAME HEADING [N]` runs a block on that member's machine. Its settings are in NAME.env, and its data in data/NAME.

on() { local MACHINE=$1; block "${@:2}"; }

systemctl() {
  case $* in
    "stop quorate") stop "$MACHINE" ;;
    "start --no-block quorate") start_with_settings ;;
    "restart quorate") stop "$MACHINE"; start_with_settings ;;
    *) echo "unexpected command: systemctl $*" >&2; false ;;
  esac
}

start_with_settings() {
  local setting directory=data/$MACHINE
  touch "$MACHINE.env"
  while read -r setting; do
    # `start` passes the directory as a flag, and a member refuses a flag together with its variable.
    if [[ $setting = ETCD_DATA_DIR=* ]]; then directory=${setting#*=}; else local -x "$setting"; fi
  done < "$MACHINE.env"
  start "$MACHINE" --data-dir "$directory"
}

# There is no user `quorate` here.
chown() { test "$1 $2" = "-R quorate:"; test -d "$3"; }

substitute /var/lib/quorate 'data/$MACHINE'
