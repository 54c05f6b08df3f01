import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, it } from "node:test";
import { hasCode } from "@quorate/base";
import {
  createCertificateAuthority,
  freePort,
  listenOnLoopback,
  releasedProgram,
  releasedVersions,
  tempFolder,
  unpackReleased,
} from "@quorate/testkit";
import { fileStorage, httpTransport, type ReplicaOptions, startReplica } from "../library.ts";

/** These programs assert a default that has changed since, so they run with that one assertion replaced. */
const CHANGED_DEFAULTS: Record<string, [before: string, now: string]> = {
  // The record of its stops has no digest, so both replicas rebuild their state.
  "0.7.0": ["assert.equal(rebuilt, 0)", "assert.equal(rebuilt, 2)"],
  // The simulation finds a misread snapshot only if the new machine keeps the old number.
  "60cdd75": ["{ snapshotVersion: undefined }", "{ snapshotVersion: 1 }"],
};

describe("replicate/node-start-replica", () => {
  const root = tempFolder();

  /** The options of a single replica with a counter. */
  async function options(name: string): Promise<ReplicaOptions<number>> {
    let count = 0;
    const machine = {
      apply: () => ++count,
      snapshot: () => Uint8Array.of(count),
      restore: ([saved = 0]: Uint8Array) => {
        count = saved;
      },
    };
    const members = { 1: `http://127.0.0.1:${await freePort()}` };
    const ports = { storage: fileStorage(join(root, name)), transport: httpTransport() };
    return { id: 1, members, machine, ...ports, snapshotEvery: 4 };
  }

  it("restarts from its folder", async () => {
    const given = await options("restarted");
    const first = await startReplica(given);
    for (let n = 1; n <= 10; n++) assert.equal(await first.propose(new Uint8Array()), n);
    await first.stop();
    assert.ok(readdirSync(join(root, "restarted/member/snap")).length > 0);
    const second = await startReplica({ ...(await options("restarted")), members: given.members });
    assert.equal(await second.propose(new Uint8Array()), 11);
    await second[Symbol.asyncDispose]();
    assert.deepEqual(await second.ended, { reason: "stopped" });
  });

  it("refuses a folder that is in use or another replica's, and releases the lock", async () => {
    const given = await options("owned");
    const owner = await startReplica(given);
    await assert.rejects(startReplica(given), { code: "Locked" });
    await owner.stop();
    const folder = join(root, "owned");
    const members = { ...given.members, 2: "http://127.0.0.1:1" };
    await assert.rejects(startReplica({ ...given, id: 2, members }), {
      name: "ReplicaError",
      code: "Foreign",
      message: /is the data of member 1 of cluster [0-9a-f]+, not of member 2$/,
    });
    await assert.rejects(startReplica({ ...given, cluster: "other" }), {
      message: new RegExp(
        `^${folder} is the data of member 1 of cluster [0-9a-f]+, not of member 1 of cluster [0-9a-f]+; give the cluster name`,
      ),
    });
    await (await startReplica(given)).stop();
  });

  it("reports a port that is in use, and starts once it is free", async () => {
    const given = await options("taken");
    const port = Number(new URL(given.members[1] as string).port);
    const taken = createServer();
    await listenOnLoopback(taken, port);
    await assert.rejects(startReplica(given), {
      code: "ListenFailed",
      message: `cannot listen on 127.0.0.1:${port}: the port is taken`,
    });
    await new Promise((done) => taken.close(done));
    const replica = await startReplica(given);
    assert.equal(await replica.propose(new Uint8Array()), 1);
    await replica.stop();
  });

  it("listens on port 80 if its URL says so", async () => {
    // An address for documentation, which no machine has.
    await assert.rejects(startReplica({ ...(await options("eighty")), members: { 1: "http://192.0.2.1:80" } }), {
      message: /^cannot listen on 192\.0\.2\.1:80: /,
    });
  });

  it("listens at another address than its peers dial", async (t) => {
    const [inner, outer] = [await freePort(), await freePort()];
    const forwarder = createServer((client) => pipeline(client, connect(inner, "127.0.0.1"), client, () => {}));
    await listenOnLoopback(forwarder, outer);
    t.after(() => void forwarder.close());
    const members = { 1: `http://127.0.0.1:${outer}`, 2: `http://127.0.0.1:${await freePort()}` };
    const transport = httpTransport({ listen: `127.0.0.1:${inner}` });
    const replicas = [
      await startReplica({ ...(await options("inner")), members, transport }),
      await startReplica({ ...(await options("other")), members, id: 2 }),
    ];
    assert.equal(await replicas[1]?.propose(new Uint8Array()), 1);
    await Promise.all(replicas.map((replica) => replica.stop()));
    assert.throws(() => httpTransport({ listen: "7000" }), { code: "BadOption" });
  });

  it("refuses a folder that was deleted, although its only peer has restarted", async () => {
    const members = { 1: `http://127.0.0.1:${await freePort()}`, 2: `http://127.0.0.1:${await freePort()}` };
    const start = async (id: number) => startReplica({ ...(await options(`wiped-${id}`)), id, members });
    const first = await Promise.all([1, 2].map(start));
    await first[0]?.propose(new Uint8Array());
    for (const replica of first) await replica.stop();
    rmSync(join(root, "wiped-2"), { recursive: true });
    const [one, two] = [await start(1), await start(2)];
    const end = await two.ended;
    await one.stop();
    assert.ok(end.reason === "failed" && hasCode(end.error, "LostData"));
  });

  it("streams a large state to its folder and to a joiner, and refuses it once it is damaged", async () => {
    const state = randomBytes(3_000_000);
    const members = { 1: `http://127.0.0.1:${await freePort()}`, 2: `http://127.0.0.1:${await freePort()}` };
    const restored: Buffer[] = [];
    const machine = {
      apply: () => 0,
      snapshot: () => Readable.from([state.subarray(0, 700_001), state.subarray(700_001)]),
      restoreStream: async (chunks: AsyncIterable<Uint8Array>) => restored.push(await buffer(Readable.from(chunks))),
    };
    const first = await startReplica({ ...(await options("large-1")), machine, members: { 1: members[1] } });
    const states = () => readdirSync(join(root, "large-1/member/snap")).filter((name) => name.endsWith(".state"));
    const seen = new Set<string>();
    while (seen.size < 5) {
      await first.propose(new Uint8Array());
      for (const name of states()) if (!name.startsWith("tmp")) seen.add(name);
    }
    await first.addMember(2, members[2]);
    const given = { ...(await options("large-2")), id: 2, members, join: true, machine, snapshotEvery: 10_000 };
    const second = await startReplica({ ...given, timeoutMs: 60_000 });
    await second.read();
    await Promise.all([second.stop(), first.stop()]);
    assert.ok(states().length <= 3, "old states are removed");
    await (await startReplica(given)).stop();
    assert.ok(restored.length >= 2 && restored.every((bytes) => bytes.equals(state)));

    const folder = join(root, "large-2/member/snap");
    const path = join(folder, readdirSync(folder).findLast((name) => name.endsWith(".state")) ?? "");
    const bytes = readFileSync(path);
    for (const damaged of [bytes.subarray(0, -8), Buffer.from(bytes).fill(0, 2_000_000, 2_000_010)]) {
      writeFileSync(path, damaged);
      await assert.rejects(startReplica(given), { code: "Corrupt", message: /\.state cannot be used: it is damaged/ });
    }
    // The server's remedy names flags that a replica does not have.
    const wal = join(root, "large-2/member/wal");
    const segment = join(wal, readdirSync(wal).findLast((name) => name.endsWith(".wal")) ?? "");
    writeFileSync(segment, readFileSync(segment).fill(0xff, 26, 34));
    await assert.rejects(startReplica(given), {
      code: "Corrupt",
      message: /\.wal is damaged.*add it again under a new id/,
    });
  });

  it("runs the released programs on their stored data", () => {
    assert.ok(releasedVersions("replica").length > 0);
    for (const version of releasedVersions("replica")) {
      const folder = join(root, `program-${version}`);
      mkdirSync(join(folder, "node_modules"), { recursive: true });
      symlinkSync(join(import.meta.dirname, "../../../.."), join(folder, "node_modules/quorate"), "junction");
      const [before, now] = CHANGED_DEFAULTS[version] ?? ["", ""];
      writeFileSync(join(folder, "program.mjs"), readFileSync(releasedProgram(version), "utf8").replace(before, now));
      const args = ["program.mjs", unpackReleased("replica", version, folder)];
      const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });
      assert.deepEqual([stdout, stderr], [`the program of ${version} runs on its stored data\n`, ""]);
    }
  });

  it("talks over TLS to peers with a certificate from the same CA", async () => {
    const issuer = createCertificateAuthority("ca");
    const { cert, key } = issuer.issue("replica");
    const transport = httpTransport({ tls: { cert, key, ca: issuer.ca } });
    const members = { 1: `https://127.0.0.1:${await freePort()}`, 2: `https://127.0.0.1:${await freePort()}` };
    const start = async (id: number) => startReplica({ ...(await options(`tls-${id}`)), id, members, transport });
    const replicas = await Promise.all([1, 2].map(start));
    assert.equal(await replicas[0]?.propose(new Uint8Array()), 1);
    assert.equal(await replicas[1]?.propose(new Uint8Array()), 2);
    await Promise.all(replicas.map((replica) => replica.stop()));
    await assert.rejects(startReplica({ ...(await options("plain")), transport }), {
      code: "BadOption",
      message: "certificates are for URLs with https; during a change to https, set allowHttp",
    });
  });
});
