/** Replicas of this code beside those of earlier releases, with real files and sockets. */
import assert from "node:assert/strict";
import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { findInstalled, freePort, notInstalled, tempFolder, waitUntil } from "@quorate/testkit";
import * as current from "../library.ts";
import { Sentence, Shelved, text } from "../testing/cluster.ts";

/** Its state gets a file of its own, and its rejections are too long to be kept. */
class Large extends Sentence {
  override snapshot = () => text(JSON.stringify(this.words).padEnd(2 ** 20));
  override apply(command: Uint8Array): string {
    if (command.length === 0) throw new Error("no".repeat(40_000));
    return super.apply(command);
  }
}

describe("replicate/node-releases", () => {
  const root = tempFolder();
  for (const [version, commit] of [
    ["0.7.0", "bb4a519"],
    ["0.6.0", "1466ccf"],
  ])
    for (const leader of ["old", "new"]) {
      const path = findInstalled(`quorate-${commit}/dist/replicate.js`);
      const skip = path === undefined && notInstalled(`release ${version}`, "releases");
      it(`shares snapshots, changes and folders with ${version}, under the ${leader} leader`, { skip }, async (t) => {
        const released = (await import(pathToFileURL(path!).href)) as typeof current;
        const [leading, following] = leader === "old" ? [released, current] : [current, released];
        const urls: Record<number, string> = {};
        for (const id of [1, 2, 3]) urls[id] = `http://127.0.0.1:${await freePort()}`;
        const start = async (id: number, library: typeof current) => {
          const replica = await library.startReplica({
            id,
            members: id === 1 ? { 1: urls[1] } : urls,
            join: id > 1,
            machine: new Large(),
            storage: library.fileStorage(join(root, `${version}-${leader}-${id}`)),
            transport: library.httpTransport(),
            snapshotEvery: 4,
            heartbeatMs: 50,
            timeoutMs: 60_000,
          });
          t.after(() => replica.stop());
          return replica;
        };
        const one = await start(1, leading);
        await assert.rejects(one.propose(text(""), { id: "long" }));
        for (const word of "abcde") await one.propose(text(word), { id: word });
        await one.snapshot();
        await one.addMember(2, urls[2]);
        const two = await start(2, following);
        await two.addMember(3, urls[3]);
        const three = await start(3, following);
        assert.equal(await three.propose(text("b"), { id: "b" }), "a b");
        await assert.rejects(
          three.propose(text(""), { id: "long" }),
          leader === "new" || version >= "0.6.0" ? /rejected earlier/ : /applied earlier/,
        );
        // Only a voter can take over, so this waits for both promotions.
        for (const id of [2, 3, 1]) await one.transferLeadership(id);
        await two.removeMember(3);
        assert.deepEqual(await three.ended, { reason: "removed" });
        await Promise.all([one.stop(), two.stop()]);
        const [first, second] = await Promise.all([start(1, following), start(2, leading)]);
        assert.equal(await first.propose(text("f")), "a b c d e f");
        assert.equal(await second.propose(text("g")), "a b c d e f g");
      });

      if (version >= "0.7.0")
        it(`compares states and logs beside ${version}, with an only voter that is ${leader}`, { skip }, async (t) => {
          const released = (await import(pathToFileURL(path!).href)) as typeof current;
          const urls: Record<number, string> = {};
          for (const id of [1, 2]) urls[id] = `http://127.0.0.1:${await freePort()}`;
          const folderOf = (id: number | string) => join(root, `${version}-compared-${leader}-${id}`);
          const start = async (id: number, machine = new Sentence()) => {
            const library = (id === 1) === (leader === "old") ? released : current;
            const ports = { storage: library.fileStorage(folderOf(id)), transport: library.httpTransport() };
            const place = { id, members: id === 1 ? { 1: urls[1] } : urls, join: id === 2 };
            const replica = await library.startReplica({ ...place, ...ports, machine, heartbeatMs: 20 });
            t.after(() => replica.stop());
            return replica;
          };
          let one = await start(1);
          await one.addMember(2, urls[2], { voter: false });
          await one.stop();
          cpSync(folderOf(1), folderOf("copy"), { recursive: true });
          one = await start(1);
          const two = await start(2, Object.assign(new Sentence(), { apply: () => assert.fail() }));
          await one.propose(text("a"));
          const hasNoticed = () => [one, two].every((replica) => replica.status()!.diverged.length > 0) || undefined;
          await waitUntil("both have noticed the difference", 30_000, hasNoticed);
          if (leader === "old") return assert.rejects(two.read(), { code: "Diverged" });
          await one.stop();
          rmSync(folderOf(1), { recursive: true });
          renameSync(folderOf("copy"), folderOf(1));
          assert.match((await (await start(1)).ended).error.message, /replica 2 has committed entry/);
        });

      if (leader === "old" && version === "0.7.0")
        it(`rebuilds after a clean stop of ${version}, and the other way round`, { skip }, async () => {
          const released = (await import(pathToFileURL(path!).href)) as typeof current;
          const shelf = new Map<string, string[]>();
          const resumes: boolean[] = [];
          for (const library of [released, released, current, current, released]) {
            const machine = new Shelved(shelf);
            const ports = {
              storage: library.fileStorage(join(root, "stops")),
              transport: library.memoryNetwork().transport,
            };
            const options = { id: 1, members: { 1: "http://one:1" }, heartbeatMs: 10, timeoutMs: 60_000, ...ports };
            await using replica = await library.startReplica({ ...options, machine, quickRestart: machine });
            await replica.propose(text("a"));
            assert.equal(machine.words.length, resumes.push(machine.hasResumed));
          }
          assert.deepEqual(resumes, [false, true, false, true, false]);
        });

      // This is about releases that know neither quick restarts nor non-voters.
      if (leader === "new" || version >= "0.7.0") continue;
      it(`restarts quickly, moves and keeps a non-voter beside ${version}`, { skip }, async (t) => {
        const released = (await import(pathToFileURL(path!).href)) as typeof current;
        const urls: Record<number, string> = {};
        for (const id of [1, 2, 3]) urls[id] = `http://127.0.0.1:${await freePort()}`;
        const shelf = new Map<string, string[]>();
        const start = async (id: number, library: typeof current) => {
          const machine = new Shelved(shelf);
          const replica = await library.startReplica({
            id,
            members: id === 3 ? urls : { 1: urls[1], 2: urls[2] },
            join: id === 3,
            machine,
            ...(library === current && { quickRestart: machine }),
            storage: library.fileStorage(join(root, `${version}-optional-${id}`)),
            transport: library.httpTransport(),
            heartbeatMs: 50,
            timeoutMs: 60_000,
          });
          t.after(() => replica.stop());
          return Object.assign(replica, { hasResumed: machine.hasResumed });
        };
        const restart = (replica: current.Replica<string>, id: number, library: typeof current) =>
          replica.stop().then(() => start(id, library));
        let [one, two] = await Promise.all([start(1, current), start(2, released)]);
        await one.propose(text("a"), { id: "a" });
        await assert.rejects(one.addMember(3, urls[3], { voter: false }), { code: "Refused", message: /member 2 has/ });
        one = await restart(one, 1, current);
        assert.deepEqual([one.hasResumed, await one.propose(text("a"), { id: "a" })], [true, "a"]);
        // The old release deletes the record of the stop.
        one = await restart(await restart(one, 1, released), 1, current);
        assert.equal(one.hasResumed, false);
        await two.stop();
        urls[2] = `http://127.0.0.1:${await freePort()}`;
        await one.setUrls({ 2: urls[2] });
        two = await start(2, current);
        await one.read();
        await one.addMember(3, urls[3], { voter: false });
        const three = await start(3, current);
        assert.equal(await three.propose(text("b")), "a b");
        // After a rollback, the old release applies the same entry, and promotes the member once it leads.
        two = await restart(two, 2, released);
        await two.transferLeadership(2);
        await two.transferLeadership(3);
        assert.equal(await three.propose(text("c")), "a b c");
        assert.deepEqual(three.status()?.nonVoters, []);
      });
    }
});
