/**
 * Runs the package on a Node that was built for musl, as on Alpine. The member's root file system has no glibc, so
 * every addon must find and load its binary for musl.
 */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { decodeUtf8 } from "@quorate/base";
import { authenticate, enableAuth, get, initialCluster, LabMember, newPlace, put } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { findInstalled, notInstalled, npm, ownToolchain, QUIETLY } from "@quorate/testkit";

const MUSL_ROOT = findInstalled("musl");
/** With these namespaces, any user may change the root and mount /proc in it. */
const UNSHARE = ["--map-root-user", "--pid", "--kill-child", "--mount-proc"];
/** The checksum of a long value is computed by an addon. */
const VALUE = "v".repeat(100_000);

export function whyNoMusl(): string | undefined {
  if (MUSL_ROOT === undefined) return notInstalled("Node for musl", "musl");
  return spawnSync("unshare", [...UNSHARE, "true"]).status === 0 ? undefined : "musl needs Linux with unshare";
}

/** A member writes, defragments, hashes a password, locks its directory, and has its data after a kill. */
export async function tryMusl(tarball: string, folder: string): Promise<void> {
  const root = join(folder, "musl");
  cpSync(MUSL_ROOT!, root, { recursive: true, verbatimSymlinks: true });
  npm(ownToolchain(), ["install", ...QUIETLY, "--ignore-scripts", "--libc=musl", "--prefix", root, tarball], root);
  const command = ["unshare", ...UNSHARE, `--root=${root}`, "/bin/node", "/node_modules/.bin/quorate"];
  const member = new LabMember(await newPlace(root, "first"), "spawned", command);
  const second = new LabMember(await newPlace(root, "second"), "spawned", command);
  const start = (one: LabMember): Promise<void> => one.start([initialCluster([one.place]), "--data-dir=/data"]);
  try {
    await start(member);
    await member.ready();
    await member.client.ok(KVService.put, put("key", VALUE));
    await member.client.ok(MaintenanceService.defragment, {});
    await enableAuth(member.client, "secret");
    await start(second);
    await second.logged("in use");
    await member.kill();
    await start(member);
    await member.loggedReady();
    const metadata = await authenticate(member.client, "root", "secret");
    const { kvs } = await member.client.ok(KVService.range, get("key"), { metadata });
    assert.equal(decodeUtf8(kvs[0]!.value), VALUE);
  } finally {
    await Promise.all([member.dispose(), second.dispose()]);
  }
}
