/** What a start does with the state that `resume` gives it, and what the replica does meanwhile. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Cluster, loggerInto, type Overrides, Shelved } from "../testing/cluster.ts";

/** Replica 3 has applied "a b" and stopped cleanly. There is no snapshot whose restore could hide a used machine. */
async function setUp(changes: Partial<Shelved> = {}) {
  const [cluster, shelf, lines] = [await Cluster.of([1, 2]), new Map<string, string[]>(), [] as string[]];
  const made: Shelved[] = [];
  const make = (more: Partial<Shelved> = {}) => {
    made.push(Object.assign(new Shelved(shelf), changes, more));
    return made.at(-1)!;
  };
  const start = (options: Overrides) => cluster.restart(3, { logger: loggerInto(lines), ...options });
  const withObject = (machine = make()) => start({ machine, quickRestart: machine });
  const withFunction = (machine = () => make()) => start({ machine, quickRestart: (own) => own as Shelved });
  const words = () => cluster.world.until(cluster.at(3).read()).then(() => made.at(-1)?.words.join(" "));
  const stop = () => cluster.world.until(cluster.at(3).stop());
  const cut = () => {
    for (const kept of shelf.values()) kept.pop();
  };
  await withObject();
  await cluster.lead(1);
  for (const word of "ab") await cluster.say(3, word);
  await stop();
  made.length = 0;
  lines.length = 0;
  return { cluster, shelf, lines, made, make, start, withObject, withFunction, words, stop, cut };
}

describe("replicate/checked-resume", () => {
  it("calls the function once for a state that is right, and says that it has resumed", async () => {
    const { made, withFunction, words } = await setUp();
    const { resumed, rebuildReason } = (await withFunction()).status()!;
    assert.deepEqual([resumed, rebuildReason, await words(), made.length], [true, undefined, "a b", 1]);
  });

  it("says why a start has not resumed", async () => {
    const { cluster, shelf, lines, made, start, withFunction, words, stop } = await setUp();
    const reasonOf = (id: number) => `${cluster.at(id).status()?.resumed}: ${cluster.at(id).status()?.rebuildReason}`;
    shelf.clear();
    await withFunction();
    assert.deepEqual([await words(), made.length], ["a b", 1]);
    assert.equal(reasonOf(3), "false: resume() has returned false");
    assert.deepEqual(lines, ["this replica rebuilds its state, because resume() has returned false"]);
    await withFunction();
    assert.equal(reasonOf(3), "false: its last stop has not suspended it");
    await stop();
    await start({});
    assert.equal(reasonOf(3), "false: it runs without the option quickRestart");
  });

  it("rebuilds a state that differs, on a new machine", async () => {
    const { cluster, made, withFunction, words, stop, cut } = await setUp();
    cut();
    const status = (await withFunction()).status();
    assert.deepEqual([await words(), made.length, status?.resumed], ["a b", 2, false]);
    assert.match(status?.rebuildReason ?? "", /digest differs/);
    assert.equal(await cluster.say(3, "c"), "a b c");
    await stop();
    assert.deepEqual([(await withFunction()).status()?.resumed, await words()], [true, "a b c"]);
  });

  it("fails one start for a state that differs, if the machine is an object", async () => {
    const { make, withObject, words, cut } = await setUp();
    cut();
    const machine = make();
    await assert.rejects(withObject(machine), { code: "BadMachine", message: /digest differs.*next start rebuilds/ });
    await assert.rejects(withObject(machine), { code: "BadOption", message: /start with a new machine/ });
    assert.deepEqual([(await withObject()).status()?.resumed, await words()], [false, "a b"]);
  });

  function fill(this: Shelved) {
    this.words = ["a"];
    return false;
  }
  function digest(this: Shelved) {
    return this.hasResumed ? assert.fail("cut short") : "";
  }
  const failures: [string, Partial<Shelved>, RegExp][] = [
    ["resume throws", { resume: () => assert.fail("unreadable") }, /unreadable/],
    ["the digest throws", { digest }, /cut short/],
    ["resume changes the machine, and returns false", { resume: fill }, /has changed the machine/],
  ];
  for (const [name, changes, reason] of failures)
    it(`rebuilds on a new machine if ${name}`, async () => {
      const { made, make, withFunction, words } = await setUp();
      const replica = await withFunction(() => make(made.length === 0 ? changes : {}));
      assert.deepEqual([await words(), made.length], ["a b", 2]);
      assert.match(replica.status()?.rebuildReason ?? "", reason);
    });

  it("refuses a function that returns the same machine again", async () => {
    const { make, withFunction, cut } = await setUp();
    cut();
    const machine = make();
    await assert.rejects(
      withFunction(() => machine),
      { code: "BadOption", message: /start with a new machine/ },
    );
  });

  it("refuses a second machine that shares the state of the first", async () => {
    const { made, make, withFunction, cut } = await setUp();
    cut();
    await assert.rejects(
      withFunction(() => make({ words: made[0]?.words ?? [] })),
      { code: "BadMachine", message: /must return an empty machine/ },
    );
  });

  it("rebuilds a machine without a digest", async () => {
    const { made, withObject, words } = await setUp({ digest: undefined });
    assert.match((await withObject()).status()?.rebuildReason ?? "", /has no digest\(\)/);
    assert.deepEqual([await words(), made[0]?.hasResumed], ["a b", false]);
  });

  it("rebuilds if the machine had no digest at the stop", async () => {
    const { make, withObject, words } = await setUp({ digest: undefined });
    const replica = await withObject(make({ digest: Shelved.prototype.digest }));
    assert.match(replica.status()?.rebuildReason ?? "", /record of its stop has no digest/);
    assert.equal(await words(), "a b");
  });

  it("resumes a machine whose digest throws while it is empty", async () => {
    function last(this: Shelved) {
      return this.words.at(-1)!.toString();
    }
    const { withObject } = await setUp({ digest: last });
    assert.equal((await withObject()).status()?.resumed, true);
  });

  it("does not take a class with static methods for such a function", async () => {
    const { cluster, start } = await setUp();
    const machine = Object.assign(class {}, { apply: () => "static", snapshot: () => new Uint8Array(), restore() {} });
    await start({ machine });
    assert.equal(await cluster.say(3, "c"), "static");
  });

  for (const isCut of [false, true])
    it(`votes and appends during a slow resume, which ${isCut ? "differs" : "is right"}`, async () => {
      const { cluster, made, make, withObject, withFunction, words, cut } = await setUp();
      const [begun, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      async function resume(this: Shelved, token: string) {
        begun.resolve();
        await finish.promise;
        return Shelved.prototype.resume.call(this, token);
      }
      if (isCut) cut();
      await cluster.world.kill(1);
      const starting = isCut ? withFunction(() => make({ resume })) : withObject(make({ resume }));
      await begun.promise;
      assert.equal(await cluster.say(2, "c"), "a b c");
      assert.deepEqual(made[0]?.words, []);
      finish.resolve();
      assert.deepEqual([(await starting).status()?.resumed, await words()], [!isCut, "a b c"]);
    });
});
