/** Tests the limits through every front. The member's clock stands still, so a rate is a fixed budget. */
import assert from "node:assert/strict";
import * as http from "node:http";
import * as http2 from "node:http2";
import { describe, it, type TestContext } from "node:test";
import { type LimitRule, newRate, prefixRange } from "@quorate/api";
import { newLimitRule } from "@quorate/api/testing";
import type { Prng } from "@quorate/base";
import { nodeTimers } from "@quorate/http";
import { request, until, withSeedAsync } from "@quorate/testkit";
import { FRONTS, type Front, overHttp1, type RawRequest, type Requests } from "../testing/node-front-clients.ts";
import { HOST, type HttpLab, openHttpLab } from "../testing/node-http-lab.ts";

const ROUNDS = 5;
const STEPS = 25;
/** One value of team B is larger than all that a rule allows team A. */
const OWN_BYTES = 100_000;
const LARGE = "x".repeat(OWN_BYTES + 40_000);
const START_BYTES = 1_000;
const PREFIX_A = prefixRange("a/");

/** One call passes, and the next waits until the rule is lifted. */
function crawl(fields: Partial<LimitRule>, maxQueuedCalls = 10): LimitRule {
  return newLimitRule({ name: "crawl", rate: newRate({ callsPerSecond: 0.001, maxQueuedCalls }), ...fields });
}

function queued({ limiter }: HttpLab): number {
  return limiter!.stats().reduce((sum, { queuedCalls = 0 }) => sum + queuedCalls, 0);
}

/** Whether a response has a whole gRPC message, or a whole line. */
function hasMessage(bytes: Buffer): boolean {
  return bytes[0] === 0 ? bytes.length >= 5 && bytes.length >= 5 + bytes.readUint32BE(1) : bytes.includes("\n");
}

type Send = (front: Front, request: RawRequest, token?: string) => Promise<string>;

/** A request resolves with its status and the beginning of its response. A watch stays open. */
function senderOf(t: TestContext, { port }: HttpLab): Send {
  const session = http2.connect(`http://${HOST}:${port}`).on("error", () => {});
  t.after(() => session.destroy());
  return ({ open }, { method, path, body, ...rest }, token) =>
    new Promise((resolve) => {
      const headers = { ...rest.headers, ...(token && { authorization: token }) };
      const read = (status: unknown, response: NodeJS.ReadableStream): void => {
        let start = Buffer.alloc(0);
        const done = (): void => resolve(`${status} ${start.toString("latin1", 0, START_BYTES)}`);
        response.on("end", done).on("error", () => {});
        response.on("data", (chunk: Buffer) => {
          if (start.length < START_BYTES) start = Buffer.concat([start, chunk]);
          if (hasMessage(start)) done();
        });
      };
      const outgoing =
        open === overHttp1
          ? http.request({ host: HOST, port, method, path, headers, agent: false }, (got) => read(got.statusCode, got))
          : session.request({ ":method": method, ":path": path, ...headers }, { endStream: false });
      if (open !== overHttp1) outgoing.on("response", (got) => read(got["grpc-message"] ?? got[":status"], outgoing));
      outgoing.on("error", (error) => resolve(error.message)).end(body);
    });
}

/** Returns the tokens of a, b and root. */
async function addTeams(lab: HttpLab): Promise<string[]> {
  const names = ["a", "b", "root"];
  for (const name of names) {
    const perm = { permType: "READWRITE", key: btoa(`${name}/`), range_end: btoa(`${name}0`) };
    await lab.ok("/v3/auth/role/add", { name });
    await lab.ok("/v3/auth/role/grant", { name, perm });
    await lab.ok("/v3/auth/user/add", { name, password: "p" });
    await lab.ok("/v3/auth/user/grant", { user: name, role: name });
  }
  await lab.ok("/v3/auth/enable", {});
  const logins = await Promise.all(names.map((name) => lab.ok("/v3/auth/authenticate", { name, password: "p" })));
  return logins.map(({ token }) => String(token));
}

/** Team A's rules allow exactly the permitted calls on its keys. The rules of team B are tight. */
function drawRules(prng: Prng, ownCalls: number, rootCalls: number): LimitRule[] {
  const rule = (name: string, fields: Partial<LimitRule>, callsPerSecond: number): LimitRule => {
    const rates = prng.pick([{ callsPerSecond }, { callsPerSecond, bytesPerSecond: OWN_BYTES }]);
    const per = name === "each" ? "user" : prng.pick([undefined, "user", "address"] as const);
    const rate = newRate({ ...rates, per, maxQueuedCalls: prng.pick([0, 2, 100]) });
    return newLimitRule({ name, rate, only: prng.pick([undefined, undefined, "reads", "writes"] as const), ...fields });
  };
  return [
    rule("keys-of-a", { prefixes: [PREFIX_A, prefixRange("unused/")] }, ownCalls + rootCalls),
    rule("user-a", { users: ["a"] }, ownCalls),
    rule("both-on-a", { users: ["a", "b"], prefixes: [PREFIX_A] }, ownCalls),
    rule("each", {}, ownCalls),
    rule("keys-of-b", { prefixes: [prefixRange("b/")] }, 1 + prng.below(STEPS)),
    rule("user-b", { users: ["b"] }, 1 + prng.below(STEPS)),
  ].filter(() => prng.chance(0.6));
}

function drawRequest(prng: Prng, { get, list, put, watch }: Requests, prefix: string, value: string): RawRequest {
  const key = `${prefix}${prng.below(4)}`;
  return prng.pick([() => get(key), () => list(prefix), () => watch(prefix), () => put(key, value)])();
}

async function runTwoTeams(t: TestContext, prng: Prng): Promise<void> {
  let onDelay = (_result: string): void => {};
  const lab = await openHttpLab(t, { onLimited: (rule, outcome) => outcome === "delayed" && onDelay(rule.name) });
  const [a, b, root] = await addTeams(lab);
  const send = senderOf(t, lab);
  /** Sends requests at once, each through a random front. A delay resolves them all with the name of its rule. */
  const sendAll = async (token: string | undefined, draw: (requests: Requests) => RawRequest, count = 1) => {
    const delayed = new Promise<string>((resolve) => (onDelay = resolve));
    const fronts = Array.from({ length: count }, () => prng.pick(FRONTS));
    const results = await Promise.all(fronts.map((on) => Promise.race([send(on, draw(on.requests), token), delayed])));
    lab.services.afterStep();
    return results;
  };
  const steps = Array.from({ length: STEPS }, () => ({ puts: prng.pick([1, 1, 5]), isWide: prng.chance(0.2) }));
  const ownCalls = steps.reduce((sum, { puts }) => sum + puts + 1, 0);
  const quota = { range: PREFIX_A, maxKeys: 1 + prng.below(4), maxBytes: 20 + prng.below(60) };
  const rates = drawRules(prng, ownCalls, steps.filter(({ isWide }) => isWide).length);
  lab.limiter!.setRules([...rates, newLimitRule({ name: "quota-of-a", quota })]);

  let stored = new Map<string, number>();
  for (const { puts, isWide } of steps) {
    await sendAll(b, (requests) => drawRequest(prng, requests, "b/", LARGE));
    if (isWide) await sendAll(root, ({ list, watch }) => prng.pick([list, watch])(""));
    const [stranger, prefix] = prng.pick([
      [b, "a/"],
      [undefined, "a/"],
      ["stale.1", "a/"],
      [a, "b/"],
    ] as const);
    const [denial] = await sendAll(stranger, (requests) => drawRequest(prng, requests, prefix, "x"));
    assert.match(denial!, /permission denied|user name is empty|invalid auth token/);

    const [key, value] = [`a/${prng.below(5)}`, "x".repeat(prng.below(30))];
    const after = new Map(stored).set(key, key.length + value.length);
    const fits = after.size <= quota.maxKeys && [...after.values()].reduce((x, y) => x + y) <= quota.maxBytes;
    for (const result of await sendAll(a, ({ put }) => put(key, value), puts))
      assert.match(result, fits ? /^20[04]/ : /prefix quota exceeded/);
    if (fits) stored = after;
    const [read] = await sendAll(a, ({ list, watch }) => prng.pick([list, list, list, list, watch])("a/"));
    assert.match(read!, /^200 (?!.*rpc error)/s);
    if (prng.chance(0.3) && stored.delete(key))
      await lab.ok("/v3/kv/deleterange", { key: btoa(key) }, { authorization: a! });
  }
}

describe("fronts/limits", () => {
  it("limits a team only for the permitted work on its keys, and refuses nothing that fits its quota", (t) =>
    withSeedAsync("node-limited-fronts", async ({ prng }) => {
      for (let round = 0; round < ROUNDS; round++) await runTwoTeams(t, prng);
    }));

  for (const front of FRONTS) {
    const { put, get, watch } = front.requests;

    it(`drops a delayed call whose client has gone: ${front.name}`, async (t) => {
      const lab = await openHttpLab(t, { onLimited() {} });
      const expiring = front.name.startsWith("/kv/") ? [put("a/1?ttl=60", "v")] : [];
      for (const prefixes of [[], [PREFIX_A]]) {
        lab.limiter!.setRules([crawl({ name: `${prefixes.length}`, prefixes })]);
        await request(lab.port, "GET", "/kv/a/1");
        for (const delayed of [put("a/1", "v"), put("a/1", LARGE), get("a/1"), watch("a/"), ...expiring]) {
          const connection = front.open(t, lab.port);
          connection.send(delayed, 1);
          await until(() => queued(lab) === 1, `the delay of ${delayed.path}`);
          connection.close();
          await until(() => queued(lab) === 0, `the end of ${delayed.path}`);
        }
      }
      assert.deepEqual(lab.member.proposed, expiring.length > 0 ? ["leaseGrant", "leaseRevoke"] : []);
    });

    it(`limits a client with a stale token: ${front.name}`, async (t) => {
      const lab = await openHttpLab(t, { onLimited() {} });
      await addTeams(lab);
      lab.limiter!.setRules([crawl({}, 0)]);
      const send = senderOf(t, lab);
      assert.match(await send(front, watch("a/"), "stale.1"), /invalid auth token/);
      for (const next of [get("a/1"), watch("a/")]) assert.match(await send(front, next, "stale.1"), /rate limit/);
    });
  }

  it("sends Retry-After with a 429", async (t) => {
    const lab = await openHttpLab(t, { onLimited() {} });
    lab.limiter!.setRules([crawl({}, 0)]);
    assert.equal((await request(lab.port, "GET", "/kv/a")).headers["retry-after"], undefined);
    const replies = ["/kv/a", "/kv/a?prefix", "/kv/a?watch"].map((path) => request(lab.port, "GET", path));
    for (const { status, headers } of await Promise.all([...replies, lab.post("/v3/kv/range", "{}")]))
      assert.deepEqual([status, headers["retry-after"]], [429, "1"]);
  });

  it("gives the key of a delayed put its whole TTL", async (t) => {
    const intervals = new Map<() => void, number>();
    const every = (ms: number, wake: () => void): (() => void) => {
      intervals.set(wake, ms);
      return () => void intervals.delete(wake);
    };
    const lab = await openHttpLab(t, { onLimited() {}, timers: { ...nodeTimers, every } });
    lab.limiter!.setRules([crawl({ prefixes: [PREFIX_A] })]);
    await request(lab.port, "GET", "/kv/a/1");
    const reply = request(lab.port, "PUT", "/kv/a/1?ttl=30", { body: "v" });
    await until(() => queued(lab) === 1, "the delay");
    const ID = String(lab.member.machine.parts.lessor.list()[0]);
    const secondsLeft = async (): Promise<unknown> => (await lab.ok("/v3/lease/timetolive", { ID })).TTL;
    for (let i = 0; i < 4; i++) {
      lab.member.advance(10_000);
      for (const [wake, ms] of intervals) if (ms <= 10_000) wake();
      assert.equal(await secondsLeft(), "30");
    }
    lab.member.advance(9_000);
    lab.limiter!.setRules([]);
    assert.deepEqual([(await reply).status, await secondsLeft(), intervals.size], [204, "30", 0]);
  });
});
