/** A replica whose state differs from that of a majority of the voters, which agree with each other. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { Rejection } from "../errors.ts";
import { Cluster, Sentence, text, textOf, url } from "../testing/cluster.ts";

const DIVERGED = { code: "Diverged", message: /replica 3 differs from that of the voters 1, 2.*recoverReplica/ };

/** Refuses one word, which the other machines apply. */
class Picky extends Sentence {
  readonly #word: string;

  constructor(word = "new") {
    super();
    this.#word = word;
  }

  override apply(command: Uint8Array): string {
    if (textOf(command) === this.#word) throw new Rejection("unknown");
    return super.apply(command);
  }
}

class Digested extends Sentence {
  digest = () => this.words.join();
}

async function withOutvoted({ leader = 1, version = undefined, ...options } = {}): Promise<Cluster> {
  const make = (id: number) => Object.assign(id === 3 ? new Picky() : new Sentence(), { version });
  const cluster = await Cluster.of([1, 2, 3], { make, ...options });
  await cluster.lead(leader);
  await cluster.say(1, "new");
  await cluster.wait(400);
  return cluster;
}

describe("replicate/outvoted", () => {
  for (const version of [undefined, 1])
    it(`gives no read, result or backup, but votes, ${version ? "with" : "without"} a version`, async () => {
      const cluster = await withOutvoted({ version });
      await assert.rejects(cluster.wordsAt(3), DIVERGED);
      await assert.rejects(cluster.say(3, "refused"), DIVERGED);
      await assert.rejects(cluster.world.until(cluster.at(3).backup().next()), { code: "Diverged" });
      await cluster.world.kill(1);
      await cluster.restart(3);
      assert.equal(await cluster.say(2, "a"), "new a");
      await assert.rejects(cluster.wordsAt(3), DIVERGED);
      await cluster.world.until(cluster.at(3).removeMember(1));
    });

  it("gives no result for a command that was already under way", async () => {
    const cluster = await Cluster.of([1, 2, 3], { make: (id) => (id === 3 ? new Picky() : new Sentence()) });
    await cluster.lead(1);
    cluster.world.filter = (m) => (m.type === MessageType.MsgProp ? undefined : m);
    const early = assert.rejects(cluster.at(3).propose(text("a")), { code: "OutcomeUnknown" });
    await cluster.say(1, "new");
    await cluster.wait(400);
    cluster.world.filter = (m) => m;
    await cluster.world.until(early);
    assert.equal(await cluster.wordsAt(1), "new a");
  });

  it("serves at once when it restarts with corrected code", async () => {
    const cluster = await withOutvoted();
    await assert.rejects(cluster.wordsAt(3), DIVERGED);
    await cluster.restart(3, { make: () => new Sentence() });
    assert.equal(await cluster.say(3, "a"), "new a");
  });

  it("serves again when the upgrade that it began has reached a majority", async () => {
    const cluster = await Cluster.of([1, 2, 3], { make: (id) => (id === 3 ? new Sentence() : new Picky()) });
    await cluster.say(3, "new");
    await cluster.wait(400);
    await assert.rejects(cluster.wordsAt(3), DIVERGED);
    await cluster.restart(2, { make: () => new Sentence() });
    await cluster.wait(3_000);
    for (const id of [2, 3]) assert.equal(await cluster.wordsAt(id), "new");
    await assert.rejects(cluster.wordsAt(1), { code: "Diverged" });
  });

  it("hands over the leadership, so a new member gets the majority's snapshot", async () => {
    const cluster = await withOutvoted({ leader: 3, snapshotEvery: 2 });
    for (const word of "abcd") await cluster.say(1, word);
    await cluster.world.until(cluster.at(1).addMember(4, url(4)));
    await cluster.join(4);
    assert.equal(await cluster.wordsAt(4), "new a b c d");
    assert.notEqual(cluster.at(3).status()?.role, "leader");
  });

  it("sends no snapshot while it cannot hand over", async () => {
    const cluster = await withOutvoted({ snapshotEvery: 2 });
    await cluster.world.kill(2);
    for (const word of "abcdef") await cluster.say(1, word);
    cluster.world.filter = (m) => (m.type === MessageType.MsgTimeoutNow && m.from === 3n ? undefined : m);
    await cluster.lead(3);
    await cluster.start(2);
    await cluster.wait(3_000);
    assert.equal(cluster.at(3).status()?.role, "leader");
    cluster.world.filter = (m) => m;
    assert.equal(await cluster.wordsAt(2), "new a b c d e f");
  });

  it("is found by its digest, also after a restart from its own snapshot, until the digests agree", async () => {
    const cluster = await Cluster.of([1, 2, 3], { make: () => new Digested(), digestEvery: 10 });
    await cluster.lead(1);
    const sayUpTo = async (index: number): Promise<void> => {
      while (cluster.at(1).status()!.applied < index) await cluster.say(1, "a");
      await cluster.wait(400);
    };
    await sayUpTo(8);
    cluster.machines.get(3)!.words[0] = "z";
    await sayUpTo(12);
    await assert.rejects(cluster.wordsAt(3), DIVERGED);
    await cluster.world.until(cluster.at(3).snapshot());
    await cluster.restart(3);
    await assert.rejects(cluster.wordsAt(3), DIVERGED);
    cluster.machines.get(3)!.words[0] = "a";
    await sayUpTo(20);
    assert.equal(await cluster.wordsAt(3), await cluster.wordsAt(1));
  });

  it("can be a non-voter, which outvotes nobody", async () => {
    const cluster = await Cluster.of([1], { members: { 1: url(1) } });
    for (const id of [2, 3]) {
      await cluster.world.until(cluster.at(1).addMember(id, url(id), { voter: false }));
      await cluster.join(id, { make: () => new Picky() });
    }
    await cluster.say(1, "new");
    await cluster.wait(1_000);
    await assert.rejects(cluster.wordsAt(3), { code: "Diverged" });
    assert.equal(await cluster.wordsAt(1), "new");
  });

  it("is not a replica that differs from two others, which have each gone wrong", async () => {
    const make = (id: number) => (id === 3 ? new Sentence() : new Picky(`${id}`));
    const cluster = await Cluster.of([1, 2, 3], { make });
    for (const word of "12") await cluster.say(3, word);
    await cluster.wait(400);
    assert.equal(cluster.at(3).status()?.diverged.length, 2);
    assert.equal(await cluster.wordsAt(3), "1 2");
  });

  it("is not a replica whose digest differs from all others, as theirs do", async () => {
    const make = (id: number) => Object.assign(new Sentence(), { digest: () => `${id}` });
    const cluster = await Cluster.of([1, 2, 3], { make, digestEvery: 10 });
    for (let n = 0; n < 30; n++) for (const id of [1, 2, 3]) await (n < 4 ? cluster.say(id, "a") : cluster.wordsAt(id));
    assert.equal(cluster.at(3).status()?.diverged.length, 2);
  });
});
