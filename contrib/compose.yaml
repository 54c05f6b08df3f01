# Three members and a continuous backup on one machine. In a checkout of the repository:
#
#     docker compose --file contrib/compose.yaml up --detach
#
# Clients on the host connect to 127.0.0.1, ports 2379, 12379 and 22379. The same flags serve the first start, a restart
# and a lost volume. To replace a member, remove its container and its volume, and run the command again.
# Traffic is not encrypted. With auth enabled, run it with ETCD_JOIN_USER (root), ETCD_JOIN_PASSWORD and
# ETCDCTL_USER (root:PASSWORD) in the environment.
#
# To put deleted keys back:
#
#     docker compose --file contrib/compose.yaml exec backup \
#       quorate backup restore backup --endpoints=m1:2379 --time="10m ago" --prefix=PREFIX
x-container: &container
  build: ..
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]

x-member: &member
  <<: *container
  command:
    - --data-dir=/var/lib/quorate/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
    - --join=m1:2379,m2:2379,m3:2379
    - --replace
    - --auto-compaction-retention=1h
  healthcheck:
    # The image has no curl.
    test: [CMD, node, --eval, "fetch('http://127.0.0.1:2379/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s

services:
  m1:
    <<: *member
    environment:
      - ETCD_NAME=m1
      - ETCD_ADVERTISE_CLIENT_URLS=http://m1:2379
      - ETCD_INITIAL_ADVERTISE_PEER_URLS=http://m1:2380
      - ETCD_JOIN_USER
      - ETCD_JOIN_PASSWORD
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/quorate"]
  m2:
    <<: *member
    environment:
      - ETCD_NAME=m2
      - ETCD_ADVERTISE_CLIENT_URLS=http://m2:2379
      - ETCD_INITIAL_ADVERTISE_PEER_URLS=http://m2:2380
      - ETCD_JOIN_USER
      - ETCD_JOIN_PASSWORD
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["m2:/var/lib/quorate"]
  m3:
    <<: *member
    environment:
      - ETCD_NAME=m3
      - ETCD_ADVERTISE_CLIENT_URLS=http://m3:2379
      - ETCD_INITIAL_ADVERTISE_PEER_URLS=http://m3:2380
      - ETCD_JOIN_USER
      - ETCD_JOIN_PASSWORD
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m3:/var/lib/quorate"]
  backup:
    <<: *container
    command:
      - backup
      - run
      - --endpoints=m1:2379,m2:2379,m3:2379
      - --to=/var/lib/quorate/backup
      - --listen-metrics=0.0.0.0:2381
    environment:
      - ETCDCTL_USER
    volumes: ["backup:/var/lib/quorate"]

volumes:
  m1:
  m2:
  m3:
  backup:
