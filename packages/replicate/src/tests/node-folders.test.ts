/** Starts and recoveries on folders that are damaged, read-only, or shared with release 0.4.0. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { newConfState, newEntry, newHardState, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { findInstalled, notInstalled, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { identityOf } from "../identity.ts";
import * as current from "../library.ts";
import { collect } from "../snapshots/state-stream.ts";
import { loggerInto, Sentence, text, url } from "../testing/cluster.ts";

const RELEASE = findInstalled("quorate-1466ccf/dist/replicate.js");
const ALONE = { id: 1, members: { 1: url(1) } };

/** Its state gets a file of its own. */
class Large extends Sentence {
  override snapshot = () => text(JSON.stringify(this.words).padEnd(2 ** 20));
}

describe("replicate/node-folders", () => {
  const root = tempFolder();
  const running: current.Replica<string>[] = [];
  afterEach(() => Promise.all(running.splice(0).map((replica) => replica.stop())));
  const stored = (name: string) => ({ id: 1, storage: current.fileStorage(join(root, name)) });
  const filesOf = (name: string, ending = "") =>
    readdirSync(join(root, name), { recursive: true })
      .filter((path) => path.endsWith(ending))
      .sort()
      .map((path) => join(root, name, path));
  const stampsOf = (name: string) => filesOf(name).map((path) => `${path} ${statSync(path).ctimeMs}`);

  async function start(name: string, options = {}, library = current): Promise<current.Replica<string>> {
    const ports = { storage: library.fileStorage(join(root, name)), transport: library.memoryNetwork().transport };
    const replica = await library.startReplica({
      ...ALONE,
      ...ports,
      machine: new Large(),
      heartbeatMs: 10,
      timeoutMs: 60_000,
      ...options,
    });
    running.push(replica);
    return replica;
  }

  async function recover(name: string): Promise<string> {
    const machine = new Sentence();
    await current.recoverReplica({
      ...ALONE,
      cluster: "new",
      storage: current.memoryStorage(),
      from: stored(name),
      machine,
    });
    return machine.words.join(" ");
  }

  /** Leaves snapshots after "a" and "b", and "c" in the log. */
  async function fill(name: string): Promise<void> {
    const replica = await start(name);
    for (const word of "ab") await replica.propose(text(word)).then(() => replica.snapshot());
    await replica.propose(text("c"));
    await replica.stop();
  }

  function flipBit(path: string): void {
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(path, bytes);
  }

  const entries = (from: number, count: number, term: number) =>
    Array.from({ length: count }, (_, i) => newEntry({ index: from + i, term }));
  for (const [name, before, after] of [
    ["a short log", 5, 0],
    ["an old leader's longer log", 70, 0],
    ["a log with a gap", 5, 2],
  ] as const)
    it(`does not replace a damaged snapshot from the leader by ${name}`, async () => {
      const storage = await stored(name).storage(identityOf(ALONE));
      await storage.save(newHardState({ term: 2, commit: 5 }), entries(1, before, 2), true);
      await storage.saveSnapshot(
        newSnapshot({ metadata: newSnapshotMetadata({ index: 65, term: 3 }), data: new Uint8Array(99) }),
      );
      await storage.save(newHardState({ term: 3, commit: 65 }), entries(66, after, 3), true);
      await storage.close();
      flipBit(filesOf(name, ".snap")[0]!);
      // The start sets the damaged file aside, so the second recovery finds it missing.
      for (const use of [recover, start, recover])
        await assert.rejects(use(name), (error) => error.code === "Corrupt" && error instanceof current.StorageError);
    });

  it("rebuilds damaged states from an older snapshot, or from the whole log", async () => {
    await fill("states");
    for (const path of filesOf("states", ".state").reverse()) {
      flipBit(path);
      assert.equal(await recover("states"), "a b c");
    }
    assert.equal(await (await start("states")).propose(text("d")), "a b c d");
  });

  it("recovers a snapshot beyond the end of the only voter's log, on which it does not start", async () => {
    const first = await start("cut");
    for (const word of ["a", "cut-here", "b", "c", "d"]) await first.propose(text(word));
    await first.snapshot();
    await first.stop();
    const wal = filesOf("cut", ".wal")[0]!;
    truncateSync(wal, readFileSync(wal).indexOf("cut-here"));
    assert.equal(await recover("cut"), "a cut-here b c d");
    await assert.rejects(start("cut"), { code: "Corrupt", message: /recoverReplica, which loses any later commands/ });
    assert.equal(await recover("cut"), "a cut-here b c d");
  });

  it("does not start on a log from the time when it was the only voter, beside a later snapshot", async () => {
    const first = await start("grown");
    await first.propose(text("a"));
    await first.stop();
    const storage = await stored("grown").storage(identityOf(ALONE));
    const metadata = newSnapshotMetadata({ index: 65, term: 2, confState: newConfState({ voters: [1n, 2n, 3n] }) });
    await storage.saveSnapshot(newSnapshot({ metadata, data: new Uint8Array(99) }));
    await storage.close();
    await assert.rejects(start("grown"), { code: "Corrupt", message: /index 65; put the newest log back, or remove/ });
  });

  it("ignores a snapshot whose saving a crash has interrupted, and removes it before its state is replaced", async () => {
    const first = await stored("crash").storage(identityOf(ALONE));
    await first.save(newHardState({ term: 2, commit: 5 }), entries(1, 5, 2), true);
    const metadata = newSnapshotMetadata({ index: 65, term: 2, confState: newConfState({ voters: [1n, 2n] }) });
    await first.saveSnapshot(newSnapshot({ metadata, data: new Uint8Array(99) }));
    await first.close();
    const warnings: string[] = [];
    const second = await stored("crash").storage(identityOf({ ...ALONE, logger: loggerInto(warnings) }));
    await second.save(newHardState({ term: 3, commit: 5 }), entries(6, 1, 3), true);
    await second.close();
    assert.match(warnings.join(), /the log has lost its end/);
    assert.deepEqual(await current.inspectReplica(stored("crash")), { term: 3, index: 6 });
    const third = await stored("crash").storage(identityOf(ALONE));
    await (await third.states.create(65)).commit();
    await third.close();
    assert.deepEqual(filesOf("crash", ".snap"), []);
  });

  it("does not write a new format under the snapshot of an old one", async () => {
    await fill("format");
    const old = await start("format");
    await old.read();
    await old.snapshot();
    await old.stop();
    // The slow heartbeat keeps the replica from electing itself, which would add an entry.
    const replica = await start("format", {
      heartbeatMs: 60_000,
      machine: Object.assign(new Large(), { version: 2 }),
    });
    flipBit(filesOf("format", ".state").at(-1)!);
    await assert.rejects(collect(replica.backup({ local: true })), { code: "Corrupt" });
    await assert.rejects(replica.snapshot(), /only after the next command/);
  });

  it("replaces an unreadable snapshot that the same version wrote under an older number", async () => {
    const old = await start("same", { machine: Object.assign(new Large(), { version: 1, snapshotVersion: 0 }) });
    await old.propose(text("a"));
    const { index } = await old.snapshot();
    await old.stop();
    const replica = await start("same", { heartbeatMs: 60_000, machine: Object.assign(new Large(), { version: 1 }) });
    flipBit(filesOf("same", ".state").at(-1)!);
    await assert.rejects(collect(replica.backup({ local: true })), { code: "Corrupt" });
    assert.deepEqual(await replica.snapshot(), { index });
  });

  it("calls the function `machine` only once the folder is locked", async () => {
    let calls = 0;
    const machine = async () => {
      calls++;
      return new Sentence();
    };
    const recovery = { ...ALONE, cluster: "new", from: stored("twice"), machine };
    const replica = await start("twice", { machine });
    await replica.propose(text("a"));
    await assert.rejects(start("twice", { machine }), { code: "Locked" });
    await assert.rejects(current.recoverReplica({ ...recovery, storage: current.memoryStorage() }), { code: "Locked" });
    assert.equal(calls, 1);
    await replica.stop();
    await assert.rejects(start("twice", { machine: () => ({}) }), { code: "BadOption", message: /no function/ });
    assert.equal((await current.recoverReplica({ ...recovery, storage: current.memoryStorage() })).applied, 1);
  });

  it("becomes the leader while it is still checking its state", { timeout: 20_000 }, async () => {
    await fill("check");
    const storage: current.OpenStorage = async (owner) => {
      const files = await stored("check").storage(owner);
      let onAppended = () => {};
      const appended = new Promise<void>((done) => {
        onAppended = done;
      });
      async function* read(index: number) {
        await appended;
        yield* files.states.read(index);
      }
      const save = (state, list, mustSync) =>
        files.save(state, list, mustSync).then(() => list.length > 0 && onAppended());
      return { ...files, save, states: { ...files.states, read } };
    };
    assert.equal(await (await start("check", { storage })).propose(text("d")), "a b c d");
  });

  it("finds a relative folder when it starts, and keeps it when the working directory changes", async (t) => {
    const original = process.cwd();
    t.after(() => process.chdir(original));
    process.chdir(tempFolder());
    const storage = current.fileStorage("relative");
    process.chdir(root);
    const replica = await start("relative", { storage });
    process.chdir("relative");
    await replica.propose(text("a"));
    await replica.snapshot();
    assert.equal(filesOf("relative", ".state").length, 1);
  });

  for (const [path, code] of [
    ["wal", "BadDataDir"],
    ["snap", "BadDataDir"],
    ["snap/peers", "IoFailed"],
  ])
    it(`does not take an unreadable ${path} for a missing one`, {
      skip: skipWithoutLinux("symbolic links"),
    }, async () => {
      const name = `unreadable-${path.replace("/", "-")}`;
      await fill(name);
      // Not even root can read a link to itself.
      const link = join(root, name, "member", path);
      rmSync(link, { recursive: true });
      symlinkSync(link, link);
      await assert.rejects(start(name), { code, message: /ELOOP/ });
      if (path === "snap/peers") await recover(name);
      else await assert.rejects(recover(name), { code, message: /ELOOP/ });
    });

  it("does not start empty on a folder that has snapshots but no log", async () => {
    await fill("no-log");
    rmSync(filesOf("no-log", ".wal")[0]!);
    for (const use of [start, recover]) await assert.rejects(use("no-log"), { code: "Corrupt" });
    rmSync(join(root, "no-log/member/wal"), { recursive: true });
    for (const use of [start, recover]) await assert.rejects(use("no-log"), { code: "Corrupt" });
  });

  it("changes no file of a survivor, even if some are damaged", async () => {
    await fill("unchanged");
    flipBit(filesOf("unchanged", ".snap").at(-1)!);
    const before = stampsOf("unchanged");
    assert.equal(await recover("unchanged"), "a b c");
    assert.deepEqual(stampsOf("unchanged"), before);
  });

  it("reads a survivor on a read-only mount, unless it is running", async (t) => {
    await fill("writable");
    const mount = join(root, "read-only");
    mkdirSync(mount);
    if (spawnSync("mount", ["-o", "bind,ro", join(root, "writable"), mount]).status !== 0)
      return t.skip("needs Linux with the right to mount a tmpfs or a folder");
    t.after(() => execFileSync("umount", [mount]));
    assert.deepEqual(
      await current.inspectReplica(stored("read-only")),
      await current.inspectReplica(stored("writable")),
    );
    // A crash leaves the lock file behind.
    writeFileSync(join(root, "writable/.quorate.lock"), "");
    assert.equal(await recover("read-only"), "a b c");
    await start("writable");
    await assert.rejects(recover("read-only"), { code: "Locked" });
  });

  const skip = RELEASE === undefined && notInstalled("release 0.6.0", "releases");
  for (const snapshotVersion of [undefined, 1])
    it(`writes snapshots and backups that 0.6.0 understands, with snapshotVersion ${snapshotVersion}`, {
      skip,
    }, async () => {
      const released = (await import(pathToFileURL(RELEASE!).href)) as typeof current;
      const name = `released-${snapshotVersion}`;
      const replica = await start(name, { machine: Object.assign(new Sentence(), { version: 2, snapshotVersion }) });
      await replica.propose(text("a"));
      const restored = { cluster: "new", storage: released.memoryStorage() };
      await released.restoreReplica({ ...ALONE, ...restored, backup: await collect(replica.backup()) });
      await replica.stop();
      for (const place of [{}, restored]) {
        const run = (version: number) =>
          start(name, { ...place, machine: Object.assign(new Sentence(), { version }) }, released);
        if (snapshotVersion === undefined) await assert.rejects(run(1), { code: "Outdated" });
        assert.equal(await (await run(snapshotVersion ?? 2)).propose(text("b")), "a b");
      }
    });
});
