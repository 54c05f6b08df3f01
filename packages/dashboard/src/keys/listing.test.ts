import assert from "node:assert/strict";
import { after, before, beforeEach, describe, it } from "node:test";
import { bytesFromLatin1, Prng } from "@quorate/base";
import { type Client, connectWithFetch, op } from "@quorate/client";
import { LabCluster, urlOf } from "@quorate/harness";
import { drawSeed, rerun } from "@quorate/testkit";
import { covers, type Interval, type Key, only, rightsOf, under } from "./intervals.ts";
import { type Child, childTowards, type Listing, list } from "./listing.ts";
import { Reader } from "./reader.ts";
import { bytesOf, measure, type Share, sharesOf } from "./space.ts";
import { Tree } from "./tree.ts";

/** Below the size of a batch, which must then be split. */
const MAX_TXN_OPS = 40;

describe("dashboard/keys/listing", () => {
  let cluster: LabCluster;
  let db: Client;
  let requests = 0;
  const reader = (readable: readonly Interval[] = [under("")]) =>
    new Reader(db, readable, new AbortController().signal);

  async function putAll(keys: Iterable<Key>, value = ""): Promise<void> {
    const ops = [...new Set(keys)].map((key) => op.put(bytesFromLatin1(key), value));
    const writes = [];
    while (ops.length > 0) writes.push(db.txn({ success: ops.splice(0, MAX_TXN_OPS) }));
    await Promise.all(writes);
  }

  before(async () => {
    cluster = await LabCluster.start({ mode: "inside", size: 1, flags: [`--max-txn-ops=${MAX_TXN_OPS}`] });
    db = await connectWithFetch({
      endpoints: urlOf(cluster.members[0]!.place.clientPort),
      timeoutMs: 60_000,
      fetch(url, init) {
        if (url.includes("/kv/")) requests++;
        return fetch(url, init);
      },
    });
  });
  beforeEach(() => db.delete({ prefix: "" }));
  after(async () => {
    await db.close();
    await cluster.stop();
  });

  it("lists what a sorted list of the readable keys gives, also from an outdated listing", async (t) => {
    const seed = drawSeed();
    t.diagnostic(rerun("keys/listing", seed));
    const prng = new Prng(seed);
    const name = (most: number): Key =>
      Array.from({ length: prng.below(most + 1) }, () => prng.pick([..."//.01ab\0\xff"])).join("");
    const keys = new Set<Key>();
    const known = new Map<Key, Listing>();
    for (let round = 0; round < 4; round++) {
      const gone = under(name(1) || "a");
      await db.delete({ prefix: bytesFromLatin1(gone.from) });
      for (const key of keys) if (covers([gone], only(key))) keys.delete(key);
      for (let i = 0; i < 300; i++) keys.add(name(6) || "a");
      await putAll(keys);
      const permissions = [name(1), name(2), name(2)].map((prefix) => ({ prefix: bytesFromLatin1(prefix) }));
      const some = rightsOf(permissions.map((keys) => ({ access: "read", keys }))).readable;
      for (const readable of [[under("")], some])
        for (const prefix of ["", "/", "a", "\xff", name(2)]) {
          const all = [...keys].filter((key) => key.startsWith(prefix) && covers(readable, only(key))).sort();
          const start = all.length === 0 || prng.chance(0.5) ? "" : childTowards(prng.pick(all), prefix).path;
          const size = prng.pick([1, 5, 50]);
          const listing = await list(reader(readable), { prefix, start, size, known: known.get(prefix) });
          assert.deepEqual(listing, expected(all, prefix, start, size), JSON.stringify({ prefix, start, size }));
          known.set(prefix, listing);
        }
    }
  });

  it("finds many large folders in few round trips", async () => {
    const prng = new Prng(1);
    const styles = [(i: number) => `tenant-${String(i).padStart(4, "0")}`, () => prng.below(2 ** 32).toString(16)];
    for (const [prefix, nameOf] of styles.entries()) {
      const folders = Array.from({ length: 150 }, (_, i) => `${prefix}/${nameOf(i)}/`);
      await putAll(folders.flatMap((folder) => Array.from({ length: 20 }, (_, i) => folder + i)));
      requests = 0;
      const { children } = await list(reader(), { prefix: `${prefix}/`, start: "", size: 100 });
      assert.deepEqual(
        children.map(({ path }) => path),
        folders.sort().slice(0, 100),
      );
      assert.ok(requests <= 30, `${requests} requests`);
    }
  });

  it("reveals a key on a later page, and keeps the number of open folders bounded", async () => {
    await putAll(Array.from({ length: 300 }, (_, i) => `a/${1000 + i}/k`));
    const tree = new Tree("");
    tree.reveal({ kind: "key", path: "a/1150/k" });
    await tree.load(reader(), false);
    const ids = (): string[] => tree.rows.map(({ id }) => id);
    assert.deepEqual(ids().slice(0, 4), ["folder a/", "earlier a/", "folder a/1150/", "key a/1150/k"]);
    for (let i = 151; i < 200; i++) tree.open(`a/${1000 + i}/`);
    await tree.load(reader(), false);
    assert.equal(ids().filter((id) => id.startsWith("key")).length, 14);
    assert.ok(ids().includes("key a/1199/k"));
  });

  it("lists at a learner", async () => {
    await putAll(["a/1", "a/2", "b/1", "c"]);
    const learner = await cluster.place();
    await db.cluster.add([learner.peerUrl], { learner: true });
    await cluster.join(learner, [cluster.members[0]!]);
    await cluster.settled();
    await using there = await connectWithFetch({ endpoints: urlOf(learner.place.clientPort), timeoutMs: 60_000 });
    const request = { prefix: "", start: "", size: 2 };
    const listing = await list(new Reader(there, [under("")], new AbortController().signal), request);
    assert.deepEqual(listing, expected(["a/1", "a/2", "b/1", "c"], "", "", 2));
  });

  it("measures within a budget, and exactly once all is read", async () => {
    await putAll(["small/a", "small/b", "key"], "123");
    const value = "x".repeat(1_000_000);
    for (let i = 10; i < 35; i++) await db.put(`large/${i}`, value);
    let shares: readonly Share[] = await sharesOf(reader(), "");
    const summary = () => shares.map((share) => [share.path, bytesOf(share), share.unread.length === 0]);
    for (const isExact of [false, true]) {
      for await (const next of measure(reader(), shares)) shares = next;
      assert.deepEqual(summary(), [
        ["key", 6, true],
        ["large/", 25_000_200, isExact],
        ["small/", 20, true],
      ]);
    }
  });

  it("estimates a folder from keys across it, although larger first keys elsewhere use up the budget", async () => {
    const numbered = (folder, from, count) =>
      Array.from({ length: count }, (_, i) => `${folder}/a-long-common-part/${String(from + i).padStart(8, "0")}`);
    await putAll(numbered("late", 0, 200), "x");
    await putAll(numbered("late", 200, 1_000), "x".repeat(30_000));
    await putAll(numbered("even", 0, 600), "x".repeat(30_000));
    let shares = await sharesOf(reader(), "");
    for await (const next of measure(reader(), shares)) shares = next;
    const [even, late] = shares.map((share) => bytesOf(share) / 1e6);
    assert.ok(Math.abs(even - 18) < 1 && Math.abs(late - 30) < 5, `${even} and ${late} MB`);
  });
});

function expected(keys: readonly Key[], prefix: Key, start: Key, size: number): Listing {
  const children: Child[] = [];
  let after = 0;
  for (const key of keys.filter((one) => one >= start)) {
    const path = prefix + /^[^/]*\/?/.exec(key.slice(prefix.length))![0];
    const last = children.at(-1);
    if (last?.kind === "folder" && last.path === path)
      children[children.length - 1] = { ...last, count: last.count + 1 };
    else if (children.length === size) after++;
    else if (path !== prefix && path.endsWith("/")) children.push({ kind: "folder", path, count: 1 });
    else children.push({ kind: "key", path, hasLease: false });
  }
  return { children, before: keys.filter((key) => key < start).length, after };
}
