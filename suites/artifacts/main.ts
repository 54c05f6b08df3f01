/**
 * `npm run suite -- artifacts [--quick]` builds the archive and the images, and uses them as the manual says. `--quick`
 * takes the images' package from the archive instead of compiling it again, builds one tag of etcd, and writes little.
 *
 * Each image must serve a write as process 1, with a read-only root and no shell. Under a kube-apiserver, etcd 3.6 and
 * the image take turns on one directory, and must keep all objects. The images are skipped without root. The archive
 * for arm64 is built but not run, and `--quick` leaves it out. The suite `machines` has Docker itself and a kubelet.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { skipWithoutLinux } from "@quorate/testkit";
import { skipStep } from "../common/skip.ts";
import { buildArchive, compareWithEtcd, tryArmArchive, tryLaunchers } from "./archive.ts";
import { buildImages } from "./build-images.ts";
import { CAN_RUN_CONTAINERS } from "./container.ts";
import { runVisibly, step } from "./steps.ts";

const isQuick = parseArgs({ options: { quick: { type: "boolean" } } }).values.quick === true;
// Exiting kills the child processes and removes the temporary folders.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

const archive = await step("build the archive", () => buildArchive(isQuick));
await step("the archive's commands", () => tryLaunchers(archive));
await step("clients --quick on the archive, without Node", () => compareWithEtcd(archive));
if (!isQuick) await step("the archive for arm64", tryArmArchive);

const skip = skipWithoutLinux("root, and its namespaces", CAN_RUN_CONTAINERS);
if (skip === false) {
  const images = await buildImages(archive, isQuick);
  // The images and kubeadm's pod have fixed ports, so they get a network of their own.
  const args = [join(import.meta.dirname, "containers-main.ts"), JSON.stringify({ images, isQuick })];
  await runVisibly("unshare", ["--net", process.execPath, ...args]);
} else skipStep("the images", skip);
