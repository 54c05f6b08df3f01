/**
 * `npm run suite -- machines [PART...]` follows the production guides on virtual machines, with a real kernel, systemd,
 * Docker and kubelet. Each part gets a network of its own, which has no way in or out.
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
