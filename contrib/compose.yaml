# Three members and a continuous backup on one machine. In a checkout of the repository:
#
#     docker compose --file contrib/compose.yaml up --detach
#
# Clients on the host connect to 127.0.0.1, ports 2379, 12379 and 22379. The same flags serve the first start, a restart
# and a lost volume. To replace a member, remove its container and its volume, and run the command again.
# Traffic is not encrypted. With auth enabled, run it with ETCD_JOIN_USER (root), ETCD_JOIN_PASSWORD and
# ETCDCTL_USER (root:PASSWORD) in the environment.
#
# The backup goes to a volume. If all members lose their volumes, they restore it by themselves. To start afresh, run
# `docker compose --file contrib/compose.yaml down --volumes`, which deletes the backup too.
#
# With these variables the backup goes to a bucket instead, encrypted. Put them into contrib/.env, together with
# AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_REGION or AWS_ENDPOINT_URL. `age-keygen` makes the identity, which
# user 1000 must be able to read. Keep a copy of it on another machine. contrib/.env stays out of git, the package and
# the image.
#
#     QUORATE_BACKUP_TO=s3://BUCKET/PREFIX
#     QUORATE_BACKUP_ENCRYPT_TO=age1...
#     QUORATE_BACKUP_IDENTITY=/ABSOLUTE/PATH/identity.txt
#
# To put deleted keys back (with a bucket, give its URL in place of the last `backup`):
#
#     docker compose --file contrib/compose.yaml exec backup \
#       quorate backup restore backup --endpoints=m1:2379 --time="10m ago" --prefix=PREFIX
x-container: &container
  build: ..
  restart: unless-stopped
  # A member gives open calls 7 s, and then saves its data. Docker would kill it after 10 s.
  stop_grace_period: 1m
  read_only: true
  cap_drop: [ALL]

x-aws: &aws
  AWS_ACCESS_KEY_ID:
  AWS_SECRET_ACCESS_KEY:
  AWS_SESSION_TOKEN:
  AWS_REGION:
  AWS_ENDPOINT_URL:
  AWS_ENDPOINT_URL_S3:
  AWS_EC2_METADATA_DISABLED:

x-identity: &identity "${QUORATE_BACKUP_IDENTITY:-/dev/null}:${QUORATE_BACKUP_IDENTITY:-/run/no-identity}:ro"

x-backup-volume: &backup-volume "backup:/run/backup-volume:ro"

x-member-environment: &member-environment
  <<: *aws
  ETCD_JOIN_USER:
  ETCD_JOIN_PASSWORD:
  ETCD_RESTORE_FROM: ${QUORATE_BACKUP_TO:-/run/backup-volume/backup}
  ETCD_RESTORE_IDENTITY: ${QUORATE_BACKUP_IDENTITY:-}
  ETCD_RESTORE_REQUIRED:

x-member: &member
  <<: *container
  # The backup creates its folder. Empty members wait until they can read that.
  depends_on: [backup]
  command:
    - --data-dir=/var/lib/quorate/data
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
    - --join=m1:2379,m2:2379,m3:2379
    - --replace
    - --auto-compaction-retention=1h
  healthcheck:
    # The image has no curl, and bash starts much faster than Node.
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/2379 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && grep '^HTTP/1.1 200 ' <&3
    # A member without data opens its port only after it has found its cluster, or restored it.
    start_period: 10m
    interval: 10s

services:
  m1:
    <<: *member
    environment:
      <<: *member-environment
      ETCD_NAME: m1
      ETCD_ADVERTISE_CLIENT_URLS: http://m1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/quorate", *identity, *backup-volume]
  m2:
    <<: *member
    environment:
      <<: *member-environment
      ETCD_NAME: m2
      ETCD_ADVERTISE_CLIENT_URLS: http://m2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m2:2380
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["m2:/var/lib/quorate", *identity, *backup-volume]
  m3:
    <<: *member
    environment:
      <<: *member-environment
      ETCD_NAME: m3
      ETCD_ADVERTISE_CLIENT_URLS: http://m3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m3:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m3:/var/lib/quorate", *identity, *backup-volume]
  backup:
    <<: *container
    command:
      - backup
      - run
      - --endpoints=m1:2379,m2:2379,m3:2379
      - --listen-metrics=0.0.0.0:2381
      - --wait-if-refused
    environment:
      <<: *aws
      ETCDCTL_USER:
      QUORATE_BACKUP_TO: ${QUORATE_BACKUP_TO:-/var/lib/quorate/backup}
      QUORATE_BACKUP_ENCRYPT_TO:
      QUORATE_BACKUP_IDENTITY:
    volumes: ["backup:/var/lib/quorate", *identity]

volumes:
  m1:
  m2:
  m3:
  backup:
