/** Power cuts around the files beside a member's data: the audit log, its certificate, and the ports of `dev`. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { putOp, SERVER_MAIN } from "@quorate/harness";
import { KVService, newTxnRequest } from "@quorate/proto";
import { freePort, freePortRange, request } from "@quorate/testkit";
import { DiskCluster, hasServed } from "../disk-cluster.ts";
import { run, WITHIN_MS } from "../programs.ts";
import type { Round } from "../round.ts";

/** Its audit record has 100 kB, so a file of 1 MB is full after ten. */
const LONG_KEYS = newTxnRequest({ success: Array.from({ length: 100 }, (_, i) => putOp(`${i}`.padEnd(1_000), "")) });

/** A strict audit log must have a record of each acknowledged write, also in the files that it has compressed. */
export async function auditRotation(round: Round): Promise<void> {
  const cluster = new DiskCluster(round, 1);
  const member = await cluster.place();
  const folder = join(cluster.diskOf(member).path, "audit");
  const log = join(folder, "audit.log");
  const flags = [`--audit-log=${log}`, "--audit-strict", '--audit-rotation-config-json={"maxsize":1,"compress":true}'];
  await cluster.recover([member], flags);
  round.arm(join(folder, "audit-"));
  const acknowledged: number[] = [];
  await cluster.cut([member], async () => {
    // The write after the compression syncs the disk's journal, and with it the removal of the original.
    const names = readdirSync(folder);
    const { response } = await member.client.call(KVService.txn, LONG_KEYS, { timeoutMs: 1_000 });
    if (response?.header === undefined) return false;
    acknowledged.push(response.header.revision);
    return names.some((name) => name.endsWith(".gz") && !names.includes(name.slice(0, -".gz".length)));
  });
  await cluster.recover([member], flags);
  await member.stop();
  const records = await run(process.execPath, SERVER_MAIN, "audit", log, "--json");
  const missing = acknowledged.filter((revision) => !records.includes(`"revision":${revision},`));
  assert.deepEqual(missing, [], "the audit log has lost records");
}

/** A certificate that a client has seen must stay, because the client may have pinned it. */
export async function autoTls(round: Round): Promise<void> {
  const cluster = new DiskCluster(round, 1);
  const [member, port] = [await cluster.place(), await freePort()];
  const flags = ["--auto-tls", `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${port}`];
  round.arm(join(member.place.dataDir, "fixtures"));
  await cluster.boot(member, flags);
  let pinned: string | undefined;
  await cluster.cut([member], async () => {
    if (hasServed(member)) pinned = await fingerprintAt(port);
    return pinned !== undefined;
  });
  await cluster.recover([member], flags);
  const current = await fingerprintAt(port);
  if (pinned !== undefined) assert.equal(current, pinned, "the certificate has changed");
}

export async function dev(round: Round): Promise<void> {
  const [disk, port] = [await round.newDisk(), await freePortRange(2)];
  const args = [SERVER_MAIN, "dev", join(disk.path, "data"), "--members=1", `--port=${port}`];
  const isHealthy = async (): Promise<boolean> =>
    (await request(port, "GET", "/health", { timeoutMs: 1_000 }).catch(() => undefined))?.status === 200;
  round.arm(disk.path);
  await round.cut([disk], [round.spawn("dev", args)], isHealthy);
  await round.until("the cluster serves again", isHealthy, [round.spawn("dev", args)]);
}

async function fingerprintAt(port: number): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(WITHIN_MS) });
    return socket.getPeerCertificate().fingerprint256;
  } finally {
    socket.destroy();
  }
}
