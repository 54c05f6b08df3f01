/**
 * `quorate deploy install` with the real useradd and systemctl, in a mount namespace whose system folders are scratch
 * copies. systemctl runs offline there, so it enables the units but starts nothing.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { describe, it } from "node:test";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { INSTALLED } from "../testing/node-ctl.ts";

const NAMESPACE = ["unshare", "--mount", "--propagation=private"];
const skip = skipWithoutLinux("root, useradd and systemctl", [
  ...NAMESPACE,
  "sh",
  "-ec",
  "command -v useradd; command -v systemctl",
]);

/** The arguments are a scratch folder, the package and Node. */
const SCRIPT = `
cd "$1"
top=opt/archive
mkdir -p $top/lib/quorate $top/lib/commands bin log run/systemd/system
touch $top/lib/node $top/lib/commands/quorate
cp -r "$2/bin" "$2/dist" "$2/contrib" "$2/package.json" $top/lib/quorate
printf '#!/bin/sh\\nexec /opt/archive/lib/node /opt/archive/lib/quorate/bin/installed.cjs "$@"' > $top/quorate
chmod -R a+rx opt bin
cp -a /etc etc
mount --bind "$3" $top/lib/node
for place in /etc /opt /usr/local/bin /var/log /run; do mount -n --rbind "$(basename $place)" $place; done
export SYSTEMD_OFFLINE=1 HOME=$PWD
umask 077

/$top/quorate deploy init m1=127.0.0.1 m2=192.0.2.222 --admin 127.0.0.1 > /dev/null
cd quorate-cluster/machines
/$top/quorate deploy install m2 2>&1 | grep -o 'does not have that address'
for folder in m1 admin; do /$top/quorate deploy install $folder > /dev/null; done
chown root:root /etc/quorate/m1.key
chmod 604 /etc/quorate/m1.key
/$top/quorate deploy install m1 > /dev/null
readlink /usr/local/bin/quorate /opt/quorate
stat -c '%a %U:%G %n' /etc/quorate /etc/quorate/*.key /etc/default/quorate
systemctl is-enabled quorate quorate-backup
grep METRICS /etc/default/quorate-backup
`;

describe("cli/process-deploy-install", () => {
  it("creates the user, the links and the services, with keys that only the service can read", { skip }, () => {
    const args = [
      ...NAMESPACE.slice(1),
      "sh",
      "-ec",
      SCRIPT,
      "sh",
      tempFolder(),
      join(INSTALLED, "../.."),
      process.execPath,
    ];
    assert.deepEqual(execFileSync("unshare", args, { encoding: "utf8" }).trim().split("\n"), [
      "does not have that address",
      "/opt/quorate/quorate",
      "/opt/archive",
      "2750 root:quorate /etc/quorate",
      "640 root:quorate /etc/quorate/backup.key",
      "640 root:quorate /etc/quorate/m1.key",
      "600 root:root /etc/default/quorate",
      "enabled",
      "enabled",
      "METRICS_ADDRESS=127.0.0.1:2382",
    ]);
  });
});
