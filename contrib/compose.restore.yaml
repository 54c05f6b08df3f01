# With this second file, members that have all lost their data restore the backup's volume. They read the volume itself
# and not a copy, so they always get the newest state. "With Compose" in docs/guides/recover.md has the commands.
x-member: &member
  environment:
    ETCD_RESTORE_FROM: /run/backup-volume/backup
    ETCD_RESTORE_REQUIRED: "true"
  volumes: ["backup:/run/backup-volume:ro"]

services:
  m1: *member
  m2: *member
  m3: *member
