# Follows the guides for Docker and Compose on one guest. The ports that containers publish there are forwarded to this shell.

MEMORY_MB=3072
PROFILE='cd ~/checkout; export COMPOSE_ANSI=never BUILDKIT_PROGRESS=plain'
COMPOSE='docker compose --progress plain --file checkout/contrib/compose.yaml'

docker() { remote 1 docker "${@@Q}"; }
compose() { remote 1 "$COMPOSE" "${@@Q}"; }
forward_ports() {
  ssh "${SSH[@]}" -n -N -L 2379:127.0.0.1:2379 -L 12379:127.0.0.1:12379 -L 22379:127.0.0.1:22379 admin@10.0.0.1 2> /dev/null &
}
state_of() { docker inspect --format "{{.State.$2}}" "$1"; }
has_state() { test "$(state_of "$1" "$2")" = "$3"; }
has_logged() { docker logs "$1" > container.log 2>&1; grep -E -- "$2" container.log > /dev/null; }
# Docker kills a container that has not exited in time.
stop_cleanly() { docker stop "$1"; not has_state "$1" ExitCode 137; }
is_backed_up() {
  compose exec backup quorate backup list backup > list.log
  (($(grep -oP '^restorable\s+\d+-\K\d+' list.log | tail -n 1) >= $1))
}
# Makes the database large enough that copying it takes many seconds.
add_large_values() {
  local count=25
  if [[ $ACCELERATOR == kvm ]]; then count=1000; fi
  head -c 1000000 /dev/urandom | base64 > value
  for n in $(seq $count); do await put_value "large/$n"; done
}
# Each attempt opens the file anew.
put_value() { quorate put "$1" < value > /dev/null; }

# --- The cases.

build_and_run() {
  boot 1
  remote 1 sudo systemctl enable --now docker
  remote 1 cp -a /media/suite/checkout .
  docker load --input /media/suite/node.tar
  forward_ports
  page guides/install
  substitute "docker run" "docker run --detach --name one --stop-timeout 60"
  block_on 1 "The images"
  export ETCDCTL_ENDPOINTS=127.0.0.1:2379
  await is_healthy 1
  quorate put kept yes
  stop_cleanly one
  docker start one
  await is_healthy 1
  test "$(quorate get kept)" = yes
  docker rm --force one
}

image_in_place_of_etcds() {
  page guides/install
  block_on 1 "Replace etcd's image"
  # The real etcd runs on the base image.
  docker run --detach --name etcd --network host --volume etcd-data:/var/lib/etcd --volume /media/suite/etcd:/etcd \
    --entrypoint /etcd node:26-slim --data-dir /var/lib/etcd
  await quorate put kept "by etcd"
  page guides/migrate
  substitute quorate:etcd-3.5 quorate:etcd-3.6
  substitute "docker run" "docker run --detach"
  block_on 1 Docker
  await is_healthy 1
  grep -F 3.6. status.log
  test "$(docker exec quorate etcdctl get kept --print-value-only --command-timeout 1m --dial-timeout 1m)" = "by etcd"
  stop_cleanly quorate
}

compose_up() {
  compose up --detach
  export ETCDCTL_ENDPOINTS=127.0.0.1:2379,127.0.0.1:12379,127.0.0.1:22379
  await is_healthy
  for name in m1 m2 m3; do await has_state "contrib-$name-1" Health.Status healthy; done
  quorate put kept yes
}

reboot_of_the_machine() {
  start_writes
  reboot_guest 1
  forward_ports
  await is_healthy
  check_writes
  await is_backed_up "$(revision)"
}

stop_while_a_client_saves_a_snapshot() {
  add_large_values
  quorate snapshot save saved.db --endpoints 127.0.0.1:2379 > save.log 2>&1 &
  PID[save]=$!
  until logs save "saving saved.db"; do sleep 0.1; done
  kill -STOP "${PID[save]}"
  stop_cleanly contrib-m1-1
  kill -CONT "${PID[save]}"
  not wait "${PID[save]}"
  test ! -e saved.db
  docker start contrib-m1-1
  await is_healthy
}

has_received_10_mb() { remote 1 "awk '/eth0/ { exit \$2 < 1e7 }' /proc/$1/net/dev"; }

lost_volume_and_a_stop_during_its_snapshot() {
  local id
  await is_healthy
  id=$(id_of m3)
  compose rm --stop --force m3
  docker volume rm contrib_m3
  compose up --detach
  await has_received_10_mb "$(state_of contrib-m3-1 Pid)"
  stop_cleanly contrib-m3-1
  not has_logged contrib-m3-1 "joined the cluster as a voter"
  docker start contrib-m3-1
  await is_healthy
  test "$(id_of m3)" != "$id"
  test "$(quorate get kept --consistency s --endpoints 127.0.0.1:22379)" = yes
}

restore_from_the_volume_and_a_stop_during_it() {
  quorate put kept still
  await is_backed_up "$(revision)"
  compose rm --stop --force m1 m2 m3
  docker volume rm contrib_m1 contrib_m2 contrib_m3
  compose up --detach
  await has_logged contrib-m1-1 "restoring the state of"
  stop_cleanly contrib-m1-1
  not has_logged contrib-m1-1 "ready to serve"
  docker start contrib-m1-1
  await is_healthy
  test "$(quorate get kept)" = still
  test "$(quorate get large/25)" = "$(< value)"
  quorate put kept again
  await is_backed_up "$(revision)"
}

run_cases build_and_run image_in_place_of_etcds compose_up reboot_of_the_machine stop_while_a_client_saves_a_snapshot \
  lost_volume_and_a_stop_during_its_snapshot restore_from_the_volume_and_a_stop_during_it
