/**
 * `npm run suite -- machines [PART...]` follows the production guides on virtual machines, with a real kernel, systemd,
 * Docker and kubelet. Each part gets a network of its own, which has no way in or out.
 *
 * The guests run Debian 13 under QEMU. Without KVM the processor is emulated, so the suite judges results and never
 * times. Emulation needs two idle cores and 16 GB of memory, and the guests' clocks run at a third of real time.
 *
 * - systemd: three members and the admin machine, with the unit's sandbox, boots, XFS and logrotate.
 * - docker: one guest with Docker and Compose. A few Debian packages with the archive's Node replace `node:26-slim`,
 *   and the Dockerfile's first stage is skipped.
 * - kubernetes: three nodes with containerd, kube-proxy, CoreDNS and local volumes. The control plane runs outside the
 *   guests.
 *
 * Each part is a driver such as systemd.sh, whose last line lists its cases. They run in order on the same guests, with
 * the functions of guests.bash. During most faults a client keeps writing, and no acknowledged write may be lost. Add a
 * case only if it needs a real system, because the suites `manual` and `contrib` cover the variations faster.
 */
import { join } from "node:path";
import { findInstalled, findOnPath, notInstalled, skipWithoutLinux } from "@quorate/testkit";
import { runVisibly, step } from "../artifacts/steps.ts";
import { skipStep } from "../common/skip.ts";
import { makeMedia } from "./media.ts";
import { isPart, PARTS } from "./parts.ts";

/** The guests and the control plane end together with the first process of the new PID namespace. */
const NAMESPACES = ["--net", "--pid", "--kill-child", "--mount-proc"];

const names = process.argv.length > 2 ? process.argv.slice(2) : PARTS;
if (!names.every(isPart)) {
  console.error(`the parts are ${PARTS.join(", ")}`);
  process.exit(2);
}
// Exiting kills the child processes and removes the temporary folders.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

const isInstalled = findInstalled("guest/disk.img") !== undefined && findOnPath("qemu-system-x86_64") !== undefined;
const skip =
  skipWithoutLinux("root, and its namespaces", ["unshare", ...NAMESPACES, "true"]) ||
  (!isInstalled && notInstalled("virtual machine", "machines"));
if (skip === false) {
  for (const part of names) {
    const media = await step(`prepare the files for ${part}`, () => makeMedia(part));
    const command = [process.execPath, join(import.meta.dirname, "part-main.ts"), part, media];
    await step(part, () => runVisibly("unshare", [...NAMESPACES, ...command]));
  }
} else skipStep("the machines", skip);
