/** Tests what an operator does in a year, with real files and sockets. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createReadStream, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, it } from "node:test";
import { connect } from "node:tls";
import { pathToFileURL } from "node:url";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import {
  createCertificateAuthority,
  createWeakAuthority,
  findInstalled,
  freePort,
  notInstalled,
  tempFolder,
  unpackReleased,
  until,
} from "@quorate/testkit";
import * as current from "../library.ts";
import { loggerInto } from "../testing/cluster.ts";

const MIB = 1024 * 1024;
const ONE = new Uint8Array(1);
const RELEASE = findInstalled("quorate-1466ccf/dist/replicate.js");

type Options = Partial<current.ReplicaOptions<number>> & Pick<current.ReplicaOptions<number>, "members" | "cluster">;

/** Counts its commands. Every byte of its state is that count. */
function counter(stateBytes = 1): current.StateMachine<number> {
  let count = 0;
  return {
    apply: () => ++count,
    digest: () => `${count}`,
    snapshot: () => new Uint8Array(stateBytes).fill(count),
    restore: (bytes) => {
      assert.equal(bytes.length, stateBytes);
      count = bytes[0]!;
    },
  };
}

async function twoMembers(scheme = "http"): Promise<{ 1: string; 2: string }> {
  return { 1: `${scheme}://127.0.0.1:${await freePort()}`, 2: `${scheme}://127.0.0.1:${await freePort()}` };
}

function bufferMib(): number {
  setFlagsFromString("--expose-gc");
  // The second collection waits until the buffers of the first are freed.
  runInNewContext("gc(); gc()");
  return process.memoryUsage().arrayBuffers / MIB;
}

describe("replicate/node-operations", () => {
  const root = tempFolder();
  const running: current.Replica<number>[] = [];
  const stopAll = () => Promise.all(running.splice(0).map((replica) => replica.stop()));
  const folderOf = (id: number, cluster = "") => join(root, `${cluster}-${id}`);
  const stored = (id: number, cluster: string) => ({
    id,
    cluster,
    storage: current.fileStorage(folderOf(id, cluster)),
  });
  afterEach(stopAll);

  async function start(id: number, options: Options, library = current): Promise<current.Replica<number>> {
    const ports = { storage: library.fileStorage(folderOf(id, options.cluster)), transport: library.httpTransport() };
    const replica = await library.startReplica({ id, machine: counter(), timeoutMs: 60_000, ...ports, ...options });
    running.push(replica);
    return replica;
  }

  it("moves to new ports and to https after a snapshot", async () => {
    const disks = [current.memoryStorage(), current.memoryStorage()];
    const storage: current.OpenStorage = (owner) => disks[Number(owner.id) - 1]!(owner);
    const before = { storage, members: await twoMembers(), snapshotEvery: 2 };
    for (const replica of [await start(1, before), await start(2, before)]) await replica.propose(ONE);
    await stopAll();
    const issuer = createCertificateAuthority("ca");
    const transport = current.httpTransport({ tls: { ...issuer.issue("replica"), ca: issuer.ca } });
    const lines: string[] = [];
    const after = { storage, members: await twoMembers("https"), transport };
    const [one] = [await start(1, { ...after, logger: loggerInto(lines) }), await start(2, after)];
    assert.equal(await one.propose(ONE), 3);
    assert.deepEqual(one.status()?.members, after.members);
    assert.equal(lines.filter((line) => line.includes(`was added with the URL ${before.members[2]};`)).length, 1);
    await assert.rejects(one.addMember(3, after.members[2]), { code: "Refused" });
  });

  it("uses renewed certificates without a restart, and the old ones while the files do not match", async () => {
    const tlsFiles = { cert: join(root, "cert.pem"), key: join(root, "key.pem"), ca: join(root, "ca.pem") };
    const issue = (hours: number) => {
      const issuer = createCertificateAuthority(`ca-${hours}`);
      const untilMs = Math.floor(Date.now() / 1_000 + hours * 3_600) * 1_000;
      return { tls: { ...issuer.issue("replica", undefined, { untilMs }), ca: issuer.ca }, untilMs };
    };
    const [old, renewed] = [issue(1), issue(2)];
    const members = await twoMembers("https");
    const options = { storage: current.memoryStorage(), members, transport: current.httpTransport({ tlsFiles }) };
    await assert.rejects(start(1, options), { code: "BadOption", message: /cert\.pem/ });
    for (const name of ["cert", "key", "ca"] as const) writeFileSync(tlsFiles[name], old.tls[name]);
    const one = await start(1, options);
    writeFileSync(tlsFiles.cert, renewed.tls.cert);
    const socket = connect({ ...old.tls, host: "127.0.0.1", port: Number(new URL(members[1]).port) });
    await once(socket, "secureConnect");
    socket.destroy();
    assert.equal(one.status()?.certificateExpiresAt, old.untilMs);
    for (const name of ["key", "ca"] as const) writeFileSync(tlsFiles[name], renewed.tls[name]);
    await start(2, {
      members,
      storage: current.memoryStorage(),
      transport: current.httpTransport({ tls: renewed.tls }),
    });
    assert.equal(await one.propose(ONE), 1);
    assert.equal(one.status()?.certificateExpiresAt, renewed.untilMs);
  });

  it("uses an expired certificate, one from an unknown or weak CA and an http URL, each with a warning", async () => {
    const tlsFiles = { cert: join(root, "doubtful.crt"), key: join(root, "doubtful.key"), ca: join(root, "known.crt") };
    const issuer = createCertificateAuthority("known");
    const install = (pair: object) => {
      for (const name of ["cert", "key", "ca"]) writeFileSync(tlsFiles[name], { ca: issuer.ca, ...pair }[name]);
    };
    install(issuer.issue("replica"));
    const lines: string[] = [];
    const members = { 1: (await twoMembers("https"))[1] };
    const one = await start(1, {
      members,
      storage: current.memoryStorage(),
      transport: current.httpTransport({ tlsFiles }),
      logger: loggerInto(lines),
    });
    install(issuer.issue("replica", undefined, { untilMs: Date.now() - 5_000 }));
    assert.ok(one.status()!.certificateExpiresAt! < Date.now());
    install(createCertificateAuthority("unknown").issue("replica"));
    assert.ok(one.status()!.certificateExpiresAt! > Date.now());
    const weak = createWeakAuthority("weak");
    install({ ...weak.issue("replica"), ca: weak.ca });
    assert.ok(one.status()!.certificateExpiresAt! > Date.now());
    await one.addMember(2, (await twoMembers())[2]);
    const warnings = lines.join().match(/expired|not issued|too weak|without TLS/g);
    assert.deepEqual(warnings, ["expired", "not issued", "too weak", "without TLS"]);
  });

  it("holds each command once on a follower", async () => {
    // It keeps no entries, so only the replicas' own memory counts.
    const storage: current.OpenStorage = async (owner) => ({
      ...(await current.memoryStorage()(owner)),
      save: async () => {},
    });
    const options = { storage, members: await twoMembers() };
    const [one, two] = [await start(1, options), await start(2, options)];
    await one.transferLeadership(1);
    const before = bufferMib();
    const first = one.status()!.applied;
    for (let n = 0; n < 24; n++) await one.propose(new Uint8Array(MIB));
    await two.read();
    const held = bufferMib() - before;
    // On a slow machine, a command can be proposed twice.
    const entries = one.status()!.applied - first;
    assert.ok(held < 2.5 * entries, `two replicas hold ${held} MiB for ${entries} entries`);
  });

  it("frees the log that it read at its start", async () => {
    const options = { cluster: "freed", members: { 1: (await twoMembers())[1] } };
    await (await start(1, options)).propose(ONE);
    await stopAll();
    let read: WeakRef<object> | undefined;
    const storage: current.OpenStorage = async (owner) => {
      const opened = await stored(1, "freed").storage(owner);
      read = new WeakRef(opened.restored.entries.at(-1)!.data!.buffer);
      return opened;
    };
    const replica = await start(1, { ...options, storage, snapshotEvery: 2 });
    for (let n = 0; n < 6; n++) await replica.propose(ONE);
    await until(() => bufferMib() > 0 && read?.deref() === undefined, "the log is freed");
  });

  it("replaces a state file with zeros at a block's head for a joiner, whose backup restores", async () => {
    const members = await twoMembers();
    const alone = { 1: members[1] };
    const one = await start(1, { cluster: "zeros", members: alone, machine: counter(MIB), snapshotEvery: 4 });
    for (const id of ["a", "b"]) await one.propose(ONE, { id });
    await one.snapshot();
    const snap = join(folderOf(1, "zeros"), "member/snap");
    const path = join(snap, readdirSync(snap).findLast((name) => name.endsWith(".state"))!);
    writeFileSync(path, readFileSync(path).fill(0, MIB / 4 + 8, MIB / 4 + 512));
    await one.addMember(2, members[2]);
    const two = await start(2, { cluster: "zeros", members, join: true, machine: counter(MIB) });
    await two.read();
    await writeFile(join(root, "backup"), two.backup());
    await stopAll();

    const place = { ...stored(1, "restored"), members: alone };
    const restore = (name: string, storage = place.storage) =>
      current.restoreReplica({ ...place, storage, backup: createReadStream(join(root, name)) });
    await assert.rejects(restore("missing"), { code: "ENOENT" });
    const save = () => Promise.reject(new Error("the power is cut"));
    await assert.rejects(
      restore("backup", async (owner) => ({ ...(await place.storage(owner)), save })),
      /power/,
    );
    await assert.rejects(start(1, place), /did not finish/);
    await restore("backup");
    const restored = await start(1, { ...place, machine: counter(MIB) });
    assert.deepEqual([await restored.propose(ONE, { id: "a" }), await restored.propose(ONE)], [1, 3]);
  });

  it("recovers from the folder of a replica of 0.3.0", async () => {
    const from = { id: 1, cluster: "old", storage: current.fileStorage(unpackReleased("counter", "c39030b", root)) };
    const place = { ...stored(1, "from-0.3.0"), members: { 1: (await twoMembers())[1] } };
    await current.recoverReplica({ ...place, from, machine: counter(MIB) });
    const recovered = await start(1, { ...place, machine: counter(MIB) });
    assert.deepEqual([await recovered.propose(ONE, { id: "d" }), await recovered.propose(ONE)], [4, 6]);
  });

  const skip = RELEASE === undefined && notInstalled("release 0.6.0", "releases");
  it("works beside a replica of 0.6.0, and recovers from its folder", { skip }, async () => {
    const released = (await import(pathToFileURL(RELEASE!).href)) as typeof current;
    const members = await twoMembers();
    const options = { cluster: "mixed", members, snapshotEvery: 4 };
    const one = await start(1, {
      ...{ ...options, members: { 1: members[1] }, machine: counter(MIB), digestEvery: 1 },
      leaderTask: ({ propose }) => propose(ONE, { id: "task" }),
    });
    for (const id of ["a", "b", "c"]) await one.propose(ONE, { id });
    await one.snapshot();
    await one.addMember(2, members[2]);
    const two = await start(2, { ...options, join: true, machine: counter(MIB) }, released);
    assert.equal(await two.propose(ONE, { id: "d" }), 5);
    await two.transferLeadership(2);
    assert.equal(await one.propose(ONE), 6);
    assert.deepEqual([one.status()?.diverged, two.status()?.diverged], [[], []]);

    const place = { ...stored(2, "recovered"), members: { 2: members[2] } };
    const recover = (id: number) =>
      current.recoverReplica({ ...place, from: stored(id, "mixed"), machine: counter(MIB) });
    await assert.rejects(recover(1), { code: "Locked" });
    await assert.rejects(recover(3), /is not the folder of a replica/);
    assert.ok(!existsSync(folderOf(3, "mixed")));
    await two.stop();
    await recover(2);
    // The old replica 1 still dials this address.
    const recovered = await start(2, { ...place, machine: counter(MIB) });
    assert.deepEqual([await recovered.propose(ONE, { id: "d" }), await recovered.propose(ONE)], [5, 7]);
  });
});
