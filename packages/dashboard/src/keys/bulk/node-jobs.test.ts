import assert from "node:assert/strict";
import { after, before, beforeEach, describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { type Client, connectWithFetch, op } from "@quorate/client";
import { LabCluster, startEtcd, urlOf } from "@quorate/harness";
import { skipWithoutEtcd } from "@quorate/testkit";
import { type DeletedSearch, searchDeleted } from "../find/deleted.ts";
import { type KeySearch, MAX_MATCHES, searchKeys } from "../find/search.ts";
import { type Interval, type Key, keyOf, under } from "../intervals.ts";
import { findLocks } from "../leases.ts";
import { Reader } from "../reader.ts";
import { describeLease, restoreKey } from "../restore.ts";
import { type Copy, copiedRows, deletedRows, exportedLines, importedRows } from "./sources.ts";
import { type Row, type Skip, type Tally, Writer, type WriterOptions } from "./writer.ts";

const MAX_TXN_OPS = 40;
const FLAGS = [`--max-txn-ops=${MAX_TXN_OPS}`, "--max-request-bytes=100000"];
const ALL = [under("")];
const NEVER = new AbortController().signal;

async function startQuorate(flags: readonly string[]) {
  const cluster = await LabCluster.start({ mode: "inside", size: 1, flags });
  return { clientPort: cluster.members[0]!.place.clientPort, stop: () => cluster.stop() };
}

async function lastOf<T>(states: AsyncIterable<T>): Promise<T> {
  let last: T | undefined;
  for await (const state of states) last = state;
  return last!;
}

const numbered = (prefix: string, count: number): Key[] => Array.from({ length: count }, (_, i) => prefix + (1000 + i));
const skipsOf = ({ skipped }: Tally) => Object.fromEntries([...skipped].map(([reason, { keys }]) => [reason, keys]));
const fileOf = (...records: object[]): Blob => new Blob(records.map((record) => `${JSON.stringify(record)}\n`));

for (const [name, start, skip] of [
  ["Quorate", startQuorate, false],
  ["etcd", startEtcd, skipWithoutEtcd()],
] as const)
  describe(`dashboard/keys/bulk, with ${name}`, { skip }, () => {
    let server: Awaited<ReturnType<typeof startQuorate>>;
    /** The page's client, and that of somebody else. */
    let db: Client;
    let other: Client;
    /** Takes the place of the page's next transactions that write. */
    let intercept: ((send: () => Promise<Response>) => Promise<Response>) | undefined;
    const reader = (readable: readonly Interval[] = ALL) => new Reader(db, readable, NEVER);
    const revision = async () => (await other.range({ key: "any" })).revision;

    before(async () => {
      server = await start(FLAGS);
      const options = { endpoints: urlOf(server.clientPort), timeoutMs: 60_000 };
      other = await connectWithFetch(options);
      db = await connectWithFetch({
        ...options,
        fetch(url, init) {
          const isWrite = /request_?put/i.test(new TextDecoder().decode(init.body as Uint8Array));
          return isWrite && intercept ? intercept(() => fetch(url, init)) : fetch(url, init);
        },
      });
    });
    beforeEach(async () => {
      intercept = undefined;
      await other.delete({ prefix: "" });
    });
    after(async () => {
      await Promise.all([db.close(), other.close()]);
      await server.stop();
    });

    /** Each key is its own value. */
    async function putAll(keys: readonly Key[]): Promise<void> {
      const ops = keys.map(bytesFromLatin1).map((key) => op.put(key, key));
      while (ops.length > 0) await other.txn({ success: ops.splice(0, MAX_TXN_OPS) });
    }

    async function contents(prefix = ""): Promise<Record<Key, string>> {
      const { entries } = await other.range({ prefix });
      return Object.fromEntries(entries.map((entry) => [keyOf(entry), latin1FromBytes(entry.value)]));
    }

    async function write(rows: AsyncIterable<Row | Skip>, options: Partial<WriterOptions> = {}): Promise<Tally> {
      const writer = new Writer(db, { writable: ALL, ...options });
      await writer.write(rows, NEVER);
      return writer.tally;
    }

    const run = (copy: Copy, options?: Partial<WriterOptions>) => write(copiedRows(reader(), copy), options);

    function beforeFirstWrite(work: () => Promise<unknown>): void {
      intercept = async (send) => {
        intercept = undefined;
        await work();
        return send();
      };
    }

    it("renames more keys than a transaction takes, with their bytes and TTLs", async () => {
      const keys = ["a/\0", ...numbered("a/", 150), "a/\xff\xfe"];
      await putAll([...keys, "a0"]);
      const { lease } = await other.leases.grant(600);
      await other.put("a/1000", "a/1000", { lease });
      assert.equal((await run({ kind: "rename", from: "a/", to: "\xff/" })).written, keys.length);
      assert.deepEqual(await contents(), {
        a0: "a0",
        ...Object.fromEntries(keys.map((key) => [`\xff${key.slice(1)}`, key])),
      });
      const renamed = (await other.get(bytesFromLatin1("\xff/1000")))!.lease!;
      assert.deepEqual([renamed === lease, (await other.leases.get(renamed))?.grantedTtl], [false, 600]);
      await other.leases.revoke(lease);
    });

    it("neither overwrites nor loses what changes between its read and its write", async () => {
      await putAll(["a/changed", "a/created", "a/deleted", "a/newer", "a/older", "b/newer", "b/older"]);
      const replaceUpTo = await revision();
      beforeFirstWrite(async () => {
        for (const key of ["a/changed", "b/created", "b/newer"]) await other.put(key, "theirs");
        await other.delete("a/deleted");
      });
      const tally = await run({ kind: "rename", from: "a/", to: "b/" }, { replaceUpTo });
      assert.deepEqual(await contents(), {
        "a/changed": "theirs",
        "a/created": "a/created",
        "a/newer": "a/newer",
        "b/created": "theirs",
        "b/newer": "theirs",
        "b/older": "a/older",
      });
      assert.deepEqual(
        [tally.written, tally.replaced, skipsOf(tally)],
        [1, 1, { changed: ["a/changed", "b/created", "a/deleted", "b/newer"] }],
      );
    });

    it("copies past an existing key, a lease that ends, and a key that it may not write", async () => {
      await putAll(["a/1", "a/2", "a/z", "b/1"]);
      const { lease } = await other.leases.grant(600);
      await other.put("a/3", "", { lease });
      beforeFirstWrite(() => other.leases.revoke(lease));
      const tally = await run({ kind: "copy", from: "a/", to: "b/" }, { writable: [{ from: "b/", to: "b/y" }] });
      assert.deepEqual(await contents("b/"), { "b/1": "b/1", "b/2": "a/2" });
      assert.deepEqual(skipsOf(tally), { exists: ["b/1"], changed: ["a/3"], denied: ["b/z"] });
    });

    it("moves each key once if one prefix is inside the other", async () => {
      await putAll([...numbered("a/", 100), "a/a", "a/b/a", "a/b/own", "a/c"]);
      const down = await run({ kind: "rename", from: "a/", to: "a/b/" });
      assert.deepEqual([down.written, skipsOf(down)], [101, { exists: ["a/b/a"] }]);
      assert.deepEqual(await contents("a/b/b"), {});

      await other.delete({ prefix: "" });
      await putAll(["/", "//x", "/x"]);
      const up = await run({ kind: "rename", from: "/", to: "" }, { replaceUpTo: await revision() });
      assert.deepEqual(await contents(), { "/": "/", "//x": "//x", x: "/x" });
      assert.deepEqual(skipsOf(up), { emptyName: ["/"], overlaps: ["//x"] });
    });

    it("counts exactly when it is stopped, and names the keys of a lost response", async () => {
      await putAll(numbered("a/", 200));
      const copy: Copy = { kind: "rename", from: "a/", to: "b/" };
      const stopper = new AbortController();
      const stopped = new Writer(db, { writable: ALL, onWritten: () => stopper.abort() });
      await assert.rejects(stopped.write(copiedRows(reader(), copy), stopper.signal), { name: "AbortError" });
      const moved = Object.keys(await contents("b/"));
      assert.ok(moved.length > 0 && moved.length < 200);
      assert.deepEqual([stopped.tally.written, stopped.tally.last?.key], [moved.length, moved.at(-1)]);

      intercept = async (send) => {
        const response = await send();
        if (!response.ok) return response;
        throw new TypeError("Failed to fetch");
      };
      const failed = new Writer(db, { writable: ALL });
      await assert.rejects(failed.write(copiedRows(reader(), copy), NEVER), { code: "OutcomeUnknown" });
      assert.equal(failed.tally.written, 0);
      assert.deepEqual([...moved, ...failed.tally.uncertain.map(({ key }) => key)], Object.keys(await contents("b/")));
      intercept = undefined;
      await run(copy);
      assert.deepEqual(Object.keys(await contents()), numbered("b/", 200));
    });

    it("imports what it has exported, within the readable keys", async () => {
      await putAll([...numbered("a/", 200), "a/\xef\xbb\xbf\r\n", "a/\xff", "a/hidden"]);
      await other.put("a/lease", "x", { ttl: 600 });
      const lines: string[] = [];
      const readable = [
        { from: "a", to: "a/h" },
        { from: "a/i", to: "b" },
      ];
      for await (const page of exportedLines(reader(readable), "a/", true)) {
        lines.push(...page);
        await other.put("a/later", "");
      }
      assert.equal(lines[0], '{"key":"1000","value":"a/1000"}\n');
      await write(importedRows(new Blob(lines), "b/"));
      const expected = Object.entries(await contents("a/")).filter(([key]) => key !== "a/hidden" && key !== "a/later");
      assert.deepEqual(
        Object.entries(await contents("b/")),
        expected.map(([key, value]) => [`b${key.slice(1)}`, value]),
      );
      const { grantedTtl } = (await other.leases.get((await other.get("b/lease"))!.lease!))!;
      assert.ok(grantedTtl > 500 && grantedTtl <= 600);
    });

    it("neither splits nor merges leases, and joins an old lease only under the old name", async () => {
      const leases = await Promise.all([600, 600, 600].map(async (ttl) => (await other.leases.grant(ttl)).lease));
      for (const [i, key] of numbered("a/", 90).entries()) await other.put(key, "", { lease: leases[i % 3] });
      const leasesOf = async (prefix: string) => (await other.range({ prefix })).entries.map(({ lease }) => lease);
      const original = await leasesOf("a/");
      const file = new Blob((await Array.fromAsync(exportedLines(reader(), "a/", true))).flat());
      await write(importedRows(file, "b/"));
      await run({ kind: "copy", from: "a/", to: "c/" });
      for (const prefix of ["b/", "c/"]) {
        const found = await leasesOf(prefix);
        assert.equal(new Set([...leases, ...found]).size, 6);
        assert.deepEqual(
          found,
          original.map((_, i) => found[i % 3]),
        );
      }
      await other.delete({ prefix: "a/100" });
      const tally = await write(importedRows(file, "a/"), { replaceUpTo: await revision() });
      assert.deepEqual([tally.written, await leasesOf("a/")], [10, original]);
    });

    it("marks deleted keys that belong to nobody, and never restores one without a lease", async () => {
      const [live, ended] = [(await other.leases.grant(600)).lease, (await other.leases.grant(600)).lease];
      const lock = `lease/lock/${live.toString(16)}`;
      const keys = { "lease/a": ended, "lease/b": ended, "lease/live": live, [lock]: live, "lease/none": undefined };
      for (const [key, lease] of Object.entries(keys)) await other.put(key, "", { lease });
      await other.delete({ prefix: "lease/" });
      await other.leases.revoke(ended);
      const { matches } = await lastOf(searchDeleted(reader(), { part: "lease/", prefix: "" }));
      await write(deletedRows(db, matches, NEVER));
      const [a, b, ...rest] = (await other.range({ prefix: "lease/" })).entries.map(({ lease }) => lease);
      assert.deepEqual([b, rest], [a, [live, live, undefined]]);
      assert.equal((await other.leases.get(a!))?.grantedTtl, 60);
      assert.deepEqual(
        matches.map(({ mark }) => mark),
        ["leaseEnded", "leaseEnded", undefined, "released", undefined],
      );
    });

    it("neither copies nor renames a contender, but all other keys that look like IDs", async () => {
      const { lease } = await other.leases.grant(600);
      const lock = `a/lock/${lease.toString(16)}`;
      for (const key of [lock, "a/cache/0123456789abcdef"]) await other.put(key, "", { lease });
      await putAll(["a/events/1700000000000000"]);
      for (const kind of ["copy", "rename"] as const) {
        const tally = await run({ kind, from: "a/", to: `${kind}/` });
        assert.deepEqual([tally.written, skipsOf(tally)], [2, { contender: [lock] }]);
      }
      assert.deepEqual(Object.keys(await contents("a/")), [lock]);
    });

    it("finds a lock whose key is not named after its lease in hex", async () => {
      const { lease } = await other.leases.grant(600);
      for (const key of ["restored/0123456789abcdef", `decimal/${lease}`, "plain/key", "0123456789abcdef"])
        await other.put(key, "", { lease });
      assert.deepEqual((await findLocks(reader())).prefixes, ["decimal/", "restored/"]);
    });

    it("keeps the keys of a lease together when a rename is started again", async () => {
      const { lease } = await other.leases.grant(600);
      await other.put("a/other", "", { lease });
      const ops = numbered("a/", 100).map((key) => op.put(key, "", { lease }));
      while (ops.length > 0) await other.txn({ success: ops.splice(0, MAX_TXN_OPS) });
      await run({ kind: "rename", from: "a/other", to: "c/other" });
      const copy: Copy = { kind: "rename", from: "a/", to: "b/" };
      const stopper = new AbortController();
      const stopped = new Writer(db, { writable: ALL, onWritten: () => stopper.abort() });
      await assert.rejects(stopped.write(copiedRows(reader(), copy), stopper.signal), { name: "AbortError" });
      assert.ok((await run(copy)).written > 0);
      const leases = [...new Set((await other.range({ prefix: "" })).entries.map((entry) => entry.lease))];
      assert.deepEqual([leases.length, leases.includes(lease)], [2, false]);
    });

    it("restores a version with the lease that it had, whatever the key has now", async () => {
      const [live, ended] = [(await other.leases.grant(600)).lease, (await other.leases.grant(600)).lease];
      await other.leases.revoke(ended);
      const restore = async (current: bigint | undefined, oldLease: bigint | undefined) => {
        await other.put("key", "new", { lease: current });
        const version = { value: bytesFromLatin1("old"), oldLease };
        const { isDone, state } = await restoreKey(db, "key", await other.get("key"), version);
        assert.ok(isDone);
        return state.entry!.lease;
      };
      assert.equal(await restore(undefined, live), live);
      assert.equal(await restore(live, undefined), undefined);
      assert.equal((await other.leases.get((await restore(undefined, ended))!))?.grantedTtl, 60);
    });

    it("says what a restore does with the lease", async () => {
      const { lease } = await other.leases.grant(600);
      await other.put("key", "", { lease });
      const seen = await other.get("key");
      assert.match(await describeLease(db, "key", seen, lease, NEVER), /keeps its lease/);
      assert.match(await describeLease(db, "key", seen, undefined, NEVER), /no longer expires/);
      assert.match(await describeLease(db, "key", undefined, lease, NEVER), /gets its old lease/);
      const lock = `lock/${lease.toString(16)}`;
      assert.match(
        await describeLease(db, lock, undefined, lease, NEVER),
        /held until then\. Its owner may keep renewing/,
      );
    });

    it("imports the last line of a key, splits large batches, and skips a value that no request takes", async () => {
      const large = numbered("large/", 4).map((key) => ({ key, value: "x".repeat(60_000) }));
      const huge = [200_000, 3_000_000].map((size) => ({ key: `huge/${size}`, value: "x".repeat(size) }));
      const twice = (value: string) => ({ key: "twice", value });
      const tally = await write(importedRows(fileOf(twice("1"), twice("2"), ...large, ...huge, twice("3")), ""));
      assert.deepEqual(
        [tally.written, tally.repeated, skipsOf(tally)],
        [5, 2, { tooLarge: huge.map(({ key }) => key) }],
      );
      assert.equal((await other.get("twice"))?.text(), "3");
    });

    it("finds a part of a key within the readable keys, in lists of a bounded length", async () => {
      const pods = numbered("pods/CoreDNS-", MAX_MATCHES + 20);
      await putAll([...pods, "pods/etcd", "secrets/coredns", "z\xff/coredns"]);
      const query = { part: "coredns", prefix: "" };
      const mine = reader([under("pods/"), under("z")]);
      const first = await lastOf<KeySearch>(searchKeys(mine, query));
      assert.deepEqual(first.matches, pods.slice(0, MAX_MATCHES));
      const { matches, read, total, rest } = await lastOf(searchKeys(mine, query, { ...first, matches: [] }));
      assert.deepEqual(matches, [...pods.slice(MAX_MATCHES), "z\xff/coredns"]);
      assert.deepEqual([read, total, rest], [pods.length + 2, pods.length + 2, []]);
    });

    it("finds deleted keys newest first, back to the compaction, and restores them", async () => {
      const many = numbered("many/", 2 * MAX_MATCHES + 50);
      await putAll(["lost", "old", "again", "twice", ...many]);
      const compacted = (await other.delete("lost")).revision;
      await other.compact(compacted);
      for (const key of ["old", "again", "twice"]) await other.delete(key);
      await other.delete({ prefix: "many/" });
      for (const key of ["again", "twice"]) await other.put(key, "second");
      await other.delete("twice");
      const query = { part: "", prefix: "" };
      const lists: DeletedSearch[] = [await lastOf(searchDeleted(reader(), query))];
      while (lists.at(-1)!.next)
        lists.push(await lastOf(searchDeleted(reader(), query, { ...lists.at(-1)!, matches: [] })));
      const found = lists.flatMap(({ matches }) => matches);
      assert.ok(lists.every(({ matches }) => matches.length <= MAX_MATCHES));
      assert.deepEqual(
        found.map(({ key }) => key),
        ["twice", ...many, "twice", "old"],
      );
      assert.equal(lists.at(-1)!.compacted, compacted);

      const tally = await write(
        deletedRows(db, [found[0]!, found.at(-1)!, { key: "lost", revision: compacted }], NEVER),
      );
      assert.deepEqual(await contents(), { again: "second", old: "old", twice: "second" });
      assert.deepEqual(skipsOf(tally), { compacted: ["lost"] });
    });

    it("finds deletions beyond its first window, except of keys that exist again", async () => {
      await putAll(["gone", "back"]);
      await other.compact(await revision());
      for (const key of ["gone", "back"]) await other.delete(key);
      await Promise.all(
        Array.from({ length: 10 }, async () => {
          for (let i = 0; i < 101; i++) await other.put("busy", "");
        }),
      );
      await other.put("back", "");
      const states: Key[][] = [];
      for await (const { matches } of searchDeleted(reader(), { part: "", prefix: "" }))
        states.push(matches.map(({ key }) => key));
      assert.deepEqual(states, [[], [], ["gone"]]);
    });
  });
