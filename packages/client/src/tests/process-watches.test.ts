import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { until } from "@quorate/testkit";
import { type Client, op, type WatchEvent } from "../api.ts";
import { Relay } from "../testing/node-relay.ts";
import { collect, failsWith, fired, forEachTarget, pairs, sharedServer, times } from "../testing/node-suite.ts";

const shown = ({ type, key, previous }: WatchEvent): string => `${type} ${key} was ${previous?.text()}`;

forEachTarget("client/watches", (target) => {
  const server = sharedServer(target);
  const relayed = async (t: TestContext): Promise<[Client, Relay]> => {
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    return [await target.connect(t, { endpoints: [relay.url] }), relay];
  };

  it("reports every write that follows it, without a wait for `ready`", async (t) => {
    const db = await server.empty(t);
    const { revision } = await db.put("w/old", "");
    const [all, deletions] = [db.watch({ prefix: "w/", previous: true }), db.watch({ key: "w/a", only: "delete" })];
    for (const key of ["w/a", "other", "w/a"]) await db.put(key, "1");
    await db.delete({ prefix: "w/" });
    assert.equal(await all.ready, revision);
    const expected = ["put w/a was undefined", "put w/a was 1", "delete w/a was 1", "delete w/old was "];
    assert.deepEqual((await collect(all, 4)).map(shown), expected);
    assert.deepEqual((await collect(deletions, 1)).map(shown), ["delete w/a was undefined"]);
  });

  it("replays history, and names the oldest revision after a compaction", async (t) => {
    const db = await server.empty(t);
    const { revision } = await db.put("k", "1");
    await db.put("k", "2");
    assert.deepEqual(pairs(await collect(db.watch({ key: "k", fromRevision: revision }), 2)), ["k=1", "k=2"]);
    const future = db.watch({ key: "k", fromRevision: revision + 3 });
    for (const value of ["3", "4"]) await db.put("k", value);
    assert.deepEqual(pairs(await collect(future, 1)), ["k=4"]);
    await db.compact(revision + 1);
    const error = await failsWith("Compacted", collect(db.watch({ key: "k", fromRevision: revision })));
    assert.equal(error.compactRevision, revision + 1);
  });

  it("delivers a revision in one batch, even if it is larger than a message", async (t) => {
    const db = await server.empty(t);
    await Promise.all(times(5, (i) => db.put(`big/${i}`, new Uint8Array(1_000_000))));
    const watch = db.watch({ prefix: "big/", previous: true });
    const { revision } = await db.delete({ prefix: "big/" });
    const [batch] = await collect(watch.batches(), 1);
    assert.equal(batch?.revision, revision);
    assert.deepEqual(
      batch.events.map(({ previous }) => previous?.value.length),
      times(5, () => 1_000_000),
    );
  });

  it("keeps all events for a consumer that does not read, and does not stall other calls", async (t) => {
    const db = await server.empty(t);
    const watch = db.watch({ key: "k" });
    for (let i = 0; i < 40; i++) await db.put("k", Buffer.alloc(200_000, i));
    assert.equal((await db.get("k"))?.version, 40);
    assert.deepEqual(
      (await collect(watch, 40)).map(({ value }) => value.at(-1)),
      times(40, (i) => i),
    );
  });

  // fetch cannot send a progress request on an open watch.
  if (target.transport === "gRPC")
    it("tells how far an idle watch has advanced", async (t) => {
      const db = await server.empty(t);
      const watch = db.watch({ key: "quiet", progressIntervalMs: 20 });
      const { revision } = await db.put("other", "");
      assert.deepEqual(await collect(watch.batches(), 1), [{ events: [], revision }]);
    });

  it("ends without an error when its signal fires", async (t) => {
    const db = await server.empty(t);
    const stop = new AbortController();
    const watch = db.watch({ key: "k", signal: stop.signal });
    const events = collect(watch);
    await watch.ready;
    stop.abort();
    await db.put("k", "");
    assert.deepEqual([await events, await collect(db.watch({ key: "k", signal: stop.signal }))], [[], []]);
  });

  it("resumes after events were lost in transit, without a gap or a duplicate", async (t) => {
    const writer = await server.empty(t);
    const [db, relay] = await relayed(t);
    const statuses: (string | undefined)[] = [];
    const watch = db.watch({ key: "k", onStatus: (error) => statuses.push(error?.code) });
    await watch.ready;
    const events = watch[Symbol.asyncIterator]();
    for (let i = 0; i < 6; i++) {
      if (i % 2 === 0) relay.lose("responses");
      await writer.put("k", String(i));
      if (i % 2 === 0) relay.reset();
      assert.equal((await events.next()).value?.text(), String(i));
    }
    assert.deepEqual([...statuses.slice(0, 2), statuses.at(-1)], [undefined, "Unavailable", undefined]);
  });

  it("keeps a view equal to its range, across a compaction", async (t) => {
    const writer = await server.empty(t);
    await writer.txn({ success: ["v/same", "v/changed", "v/deleted", "w"].map((key) => op.put(key, "1")) });
    const [db, relay] = await relayed(t);
    const view = await db.view({ prefix: "v/" });
    assert.deepEqual(pairs(view), ["v/changed=1", "v/deleted=1", "v/same=1"]);
    const changes: string[] = [];
    view.onChange((events) => changes.push(...events.map(shown)));
    await writer.put("v/live", "1");
    await until(() => changes.length > 0, "a change");
    relay.lose("everything");
    await writer.put("v/changed", "2");
    await writer.delete("v/deleted");
    const { revision } = await writer.put("v/new", "1");
    await writer.compact(revision);
    relay.reset();
    await until(() => view.revision >= revision, "the new list");
    await writer.put("v/live", "2");
    await until(() => view.get("v/live")?.text() === "2", "a change after the compaction");
    assert.deepEqual(pairs(view), ["v/changed=2", "v/live=2", "v/new=1", "v/same=1"]);
    assert.deepEqual(changes, [
      "put v/live was undefined",
      "put v/changed was 1",
      "put v/new was undefined",
      "delete v/deleted was 1",
      "put v/live was 1",
    ]);
    view.close();
    assert.equal(await fired(view.signal), "Closed");
  });

  it("reports a write whose response was lost as OutcomeUnknown, and does not send it again", async (t) => {
    const other = await server.empty(t);
    const [db, relay] = await relayed(t);
    const lastMoment = (): string => {
      relay.lose("responses");
      return "value";
    };
    const writes = [() => db.put("k", lastMoment()), () => db.update("k", lastMoment)];
    for (const [i, write] of writes.entries()) {
      const applied = other.watch({ key: "k" });
      await applied.ready;
      const outcome = failsWith("OutcomeUnknown", write());
      await collect(applied, 1);
      const read = db.get("k");
      relay.reset();
      assert.equal((await outcome).reason, "Unavailable");
      assert.equal((await read)?.version, i + 1);
      await db.put("later", "");
      assert.equal((await other.get("k"))?.version, i + 1);
    }
  });

  it("gives up at the deadline, and knows that a write without a connection was not applied", async (t) => {
    const [db, relay] = await relayed(t);
    relay.lose("everything");
    const [read, write] = [db.get("k", { timeoutMs: 50 }), db.put("k", "", { timeoutMs: 50 })];
    const [, unknown] = await Promise.all([failsWith("Timeout", read), failsWith("OutcomeUnknown", write)]);
    assert.equal(unknown.reason, "Timeout");
    relay.close();
    await until(() => db.endpoints[0]?.state === "down", "the endpoint is down");
    const error = await failsWith("Unavailable", db.put("k", "", { timeoutMs: 50 }));
    assert.ok(error.message.includes(relay.url), error.message);
    await failsWith("Unavailable", target.connect(t, { endpoints: [relay.url], connectTimeoutMs: 50 }));
  });
});
