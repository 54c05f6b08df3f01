/** The searches of Deleted and Versions, when their watch is slow, late or failing. */
import assert from "node:assert/strict";
import { before, describe, it, type TestContext } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { type Client, connectWithFetch } from "@quorate/client";
import { startEtcd, suiteCluster, urlOf } from "@quorate/harness";
import { SlowLink, skipWithoutEtcd } from "@quorate/testkit";
import { under } from "../intervals.ts";
import { Reader } from "../reader.ts";
import { searchVersions } from "../versions.ts";
import { searchDeleted } from "./deleted.ts";

const NEVER = new AbortController().signal;
const QUERY = { part: "", prefix: "gone" };

type Send = () => Promise<Response>;

/** Connects a client whose watch requests pass through `onWatch`. */
async function connect(t: TestContext, port: number, onWatch = (send: Send) => send()): Promise<Client> {
  const db = await connectWithFetch({
    endpoints: urlOf(port),
    timeoutMs: 60_000,
    fetch: (url, init) => (url.endsWith("/watch") ? onWatch(() => fetch(url, init)) : fetch(url, init)),
  });
  t.after(() => db.close());
  return db;
}

/** Leaves a deleted key whose value takes over 3 s at 4 Mbit/s. Resolves to a later revision. */
async function fill(db: Client): Promise<number> {
  await db.put("gone", "x".repeat(1_400_000));
  await db.delete("gone");
  return (await db.put("other", "")).revision;
}

async function deleted(db: Client, query = QUERY) {
  const search = (await Array.fromAsync(searchDeleted(new Reader(db, [under("")], NEVER), query))).at(-1)!;
  return { found: search.matches.length, isUnconfirmed: search.isUnconfirmed === true };
}

async function versions(db: Client, to: number) {
  const search = await searchVersions(db, "gone", to, NEVER);
  return { found: search.versions.length, isUnconfirmed: search.isUnconfirmed === true };
}

describe("dashboard/keys/find, searches of old revisions", { concurrency: true }, () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  const port = (): number => cluster.members[0]!.place.clientPort;
  let latest = 0;
  before(async () => {
    latest = await fill(await cluster.connect({ connectTimeoutMs: 60_000 }));
  });

  for (const [name, search, found] of [
    ["Deleted", (db: Client) => deleted(db), 1],
    ["Versions", (db: Client) => versions(db, latest), 2],
  ] as const) {
    it(`${name} finds everything at 4 Mbit/s`, async (t) => {
      const link = new SlowLink({ bytesPerSecond: 500_000 }, t);
      assert.deepEqual(await search(await connect(t, await link.open(port()))), { found, isUnconfirmed: false });
    });

    it(`${name} waits for a watch that starts late`, async (t) => {
      const db = await connect(t, port(), (send) => delay(3_000).then(send));
      assert.deepEqual(await search(db), { found, isUnconfirmed: false });
    });

    it(`${name} fails if its watch keeps failing`, async (t) => {
      const db = await connect(t, port(), async () => new Response("", { status: 503 }));
      await assert.rejects(search(db), { code: "Unavailable" });
    });
  }

  it("says that etcd has not confirmed the end, unless a change proves it", { skip: skipWithoutEtcd() }, async (t) => {
    const etcd = await startEtcd([]);
    const db = await connect(t, etcd.clientPort);
    t.after(() => etcd.stop());
    const to = await fill(db);
    assert.deepEqual(await Promise.all([deleted(db), versions(db, to), deleted(db, { ...QUERY, prefix: "" })]), [
      { found: 1, isUnconfirmed: true },
      { found: 2, isUnconfirmed: true },
      { found: 1, isUnconfirmed: false },
    ]);
  });
});
