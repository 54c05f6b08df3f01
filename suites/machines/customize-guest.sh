#!/bin/sh
# Turns a new Debian system in the folder $1 into the machine that all guests start from. `.ci/install machines` runs it.
set -eu
cd "$1"

# The guests' network has no way in or out, so the user `admin` needs no password.
chroot . useradd --create-home --shell /bin/bash --groups docker,systemd-journal --password '' admin
printf 'admin ALL=(ALL) NOPASSWD: ALL\nDefaults !fqdn\n' > etc/sudoers.d/admin
printf 'PermitEmptyPasswords yes\nUsePAM no\n' > etc/ssh/sshd_config.d/suite.conf
printf 'StrictHostKeyChecking no\nLogLevel error\n' > etc/ssh/ssh_config.d/suite.conf

# The name and the address come from the kernel's command line. Each part starts the services that it needs.
chroot . systemctl enable systemd-networkd systemd-network-generator
chroot . systemctl disable docker docker.socket containerd e2scrub_reap
chroot . systemctl mask apt-daily.timer apt-daily-upgrade.timer logrotate.timer systemd-hwdb-update ldconfig
rm etc/hostname
: > etc/machine-id
: > etc/resolv.conf
echo '127.0.0.1 localhost' > etc/hosts

mkdir media/suite
printf '/dev/vda / ext4 defaults 0 0\n/dev/vdb /media/suite ext4 ro 0 0\n' > etc/fstab
