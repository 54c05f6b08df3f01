/** The Keys view's work on a link where one request or response takes longer than the client's timeout. */
import assert from "node:assert/strict";
import { before, describe, it, type TestContext } from "node:test";
import { createPatientClient } from "@quorate/client";
import { suiteCluster, urlOf } from "@quorate/harness";
import { SlowLink } from "@quorate/testkit";
import { copiedRows, exportedLines } from "./bulk/sources.ts";
import { Writer } from "./bulk/writer.ts";
import { saveKey } from "./changes.ts";
import { searchKeys } from "./find/search.ts";
import { under } from "./intervals.ts";
import { Reader } from "./reader.ts";
import { bytesOf, measure, sharesOf } from "./space.ts";

const ALL = [under("")];
const NEVER = new AbortController().signal;
const TIMEOUT_MS = 3_000;
/** In base64, this many bytes take 4 s on the link. */
const LARGE = 300_000;
const SHAPE = { bytesPerSecond: 100_000 };

describe("dashboard/keys, on a slow link", { concurrency: true, timeout: 120_000 }, () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  before(async () => {
    const db = await cluster.connect({ connectTimeoutMs: 60_000 });
    await db.put("value/", "x".repeat(LARGE));
    await db.put(`name/${"x".repeat(LARGE)}`, "");
  });

  async function readerOver(t: TestContext, link = new SlowLink(SHAPE, t)): Promise<Reader> {
    const endpoints = urlOf(await link.open(cluster.members[0]!.place.clientPort));
    const db = createPatientClient({ endpoints, timeoutMs: TIMEOUT_MS }, fetch);
    t.after(() => db.close({ force: true }));
    return new Reader(db, ALL, NEVER);
  }

  it("exports", async (t) => {
    const lines = await Array.fromAsync(exportedLines(await readerOver(t), "value/", false));
    assert.equal(JSON.parse(lines.flat().join("")).value.length, LARGE);
  });

  it("copies", async (t) => {
    const reader = await readerOver(t);
    const writer = new Writer(reader.db, { writable: ALL });
    await writer.write(copiedRows(reader, { kind: "copy", from: "value/", to: "copy/" }), NEVER);
    assert.equal(writer.tally.written, 1);
  });

  it("measures space", async (t) => {
    const reader = await readerOver(t);
    const rounds = await Array.fromAsync(measure(reader, await sharesOf(reader, "value/")));
    assert.deepEqual(rounds.at(-1)!.map(bytesOf), ["value/".length + LARGE]);
  });

  it("searches", async (t) => {
    const states = await Array.fromAsync(searchKeys(await readerOver(t), { part: "x", prefix: "name/" }));
    assert.equal(states.at(-1)!.matches.length, 1);
  });

  it("saves a large value", async (t) => {
    const { db } = await readerOver(t);
    assert.ok((await saveKey(db, "saved", undefined, new Uint8Array(LARGE))).isDone);
  });

  it("fails if a response stops halfway, although the member answers other requests", async (t) => {
    const link = new SlowLink(SHAPE, t);
    const reader = await readerOver(t, link);
    const timer = setInterval(() => link.carriedBytes > LARGE / 3 && link.forget("/kv/range"), 50);
    t.after(() => clearInterval(timer));
    await assert.rejects(reader.range(under("value/"), {}), { code: "Timeout" });
  });

  it("gives up a write on a dead link", async (t) => {
    const link = new SlowLink(SHAPE, t);
    const { db } = await readerOver(t, link);
    await db.get("any");
    link.shape = { loses: () => true };
    await assert.rejects(saveKey(db, "lost", undefined, new Uint8Array(10_000)), { code: "OutcomeUnknown" });
  });
});
