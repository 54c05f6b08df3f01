import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { checkPut, checkTxn, MachineError } from "@quorate/machine";
import { EventType, KVService, LeaseService } from "@quorate/proto";
import { withoutEvicted } from "../check/holder-check.ts";
import { ANY_MEMBER, type Call, type History, type Operation, type WatchRecord } from "../history/history.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import { type Fault, type MemberSettings, PROFILES, type Profile, type WorkloadOptions } from "../plan/plan.ts";
import type { RunResult } from "../run/run-result.ts";
import { runPlan } from "../run/simulation.ts";
import type { TraceEvent } from "../trace/trace-event.ts";
import { checkBank } from "./bank-check.ts";
import { bankOf } from "./profiles/bank.ts";
import { HOT_KEY } from "./profiles/hot-key.ts";
import { counterOf } from "./profiles/lock.ts";
import { payloadOf } from "./requests/values.ts";
import { findMalformed } from "./testing/history-form.ts";

const OPTIONS: Omit<WorkloadOptions, "profile"> = {
  clients: 6,
  rate: 200,
  keys: 9,
  watchers: 3,
  users: 0,
  lockers: 0,
  candidates: 0,
  timeoutMs: 500,
  maxOperations: Number.POSITIVE_INFINITY,
};

const CALM: Partial<MemberSettings> = {
  tickMs: 100,
  electionTicks: 10,
  snapshotCount: 1_000,
  quotaBytes: undefined,
  autoCompactionMs: undefined,
  checkpointIntervalMs: undefined,
  clockRates: [1],
};

type Ran = RunResult & { readonly events: readonly TraceEvent[]; readonly asked: readonly Operation[] };

/** Runs one member. With `hasTrouble`, its client connections are reset periodically. */
function runOnce(profile: Profile, hasTrouble: boolean, ms: number, more: Partial<WorkloadOptions> = {}): Ran {
  const drawn = drawPlan(1, {
    voters: 1,
    spares: 0,
    only: [],
    durationMs: ms,
    network: { minDelayMs: 0.5, meanDelayMs: 1, loss: 0, duplicate: 0, replay: 0, level: "messages" },
    disk: { meanSyncMs: 0.5, maxSyncMs: 2 },
    member: CALM,
    workload: { ...OPTIONS, profile, ...more },
  });
  const faults = Array.from({ length: hasTrouble ? Math.floor(ms / RESET_EVERY_MS) : 0 }, (_, i): Fault => {
    return { atMs: (i + 1) * RESET_EVERY_MS, kind: "resetClients", target: { who: "slot", nth: i } };
  });
  const events: TraceEvent[] = [];
  const result = runPlan({ ...drawn, faults }, { trace: { active: true, emit: (event) => events.push(event) } });
  assert.deepEqual(result.violations, [], "every operation ended, and no rule was violated");
  return { ...result, events, asked: result.history.operations.filter(({ client }) => client < FINAL_WRITE_CLIENT) };
}

/** Many watchers, and fewer requests. */
const MANY_WATCHERS = { watchers: 15, rate: 60 };
const RESET_EVERY_MS = 110;
/** The workload's client numbers are below this. */
const FINAL_WRITE_CLIENT = 9_000_000;
const RUNS = new Map<string, Ran>();

/** Caches the runs by their arguments. */
function runProfile(profile: Profile, hasTrouble: boolean, ms = 8_000, more: Partial<WorkloadOptions> = {}): Ran {
  const key = `${profile} ${hasTrouble} ${ms}`;
  const ran = RUNS.get(key) ?? runOnce(profile, hasTrouble, ms, more);
  RUNS.set(key, ran);
  return ran;
}

describe("sim/client/workload", () => {
  for (const profile of PROFILES) {
    test(`${profile}: a history without trouble is complete and well formed`, () => {
      const { counts, history, asked } = runProfile(profile, false);
      assert.deepEqual(findMalformed(history), []);
      assert.equal(counts.operations, asked.length);
      assert.ok(asked.every(({ returned }) => returned !== undefined));
      assert.ok(asked.length > 400, `${asked.length} operations`);
    });

    test(`${profile}: a history with lost connections is well formed, and it ends`, () => {
      const { counts, history } = runProfile(profile, true);
      assert.deepEqual(findMalformed(history), []);
      assert.ok(counts.unknown > 0, "answers were lost");
      assert.ok(
        history.userCalls?.some(({ attempts }) => attempts.length > 1),
        "a call was retried",
      );
      assert.equal(counts.operations, counts.answered + counts.unknown);
    });

    test(`${profile}: watches see every change once, across resumes`, () => {
      const { history, log } = runProfile(profile, true);
      const watched = history.watches.filter(({ client }) => client > 750);
      const ends = [...new Set(watched.map(({ member }) => member))].map((member) => {
        const revisions = eventsOf(watched.filter((watch) => watch.member === member));
        assertIncreasing(revisions);
        assert.ok(revisions.length > 50, `${revisions.length} events of ${log.length} entries`);
        return revisions.at(-1);
      });
      assert.equal(ends.length, 1);
      assert.equal(new Set(ends).size, 1);
    });
  }

  test("the same seed gives the same history", () => {
    const text = (): string =>
      JSON.stringify(runOnce("uniform", true, 3_000).history, (_key, value: unknown) =>
        typeof value === "bigint" ? `${value}` : value,
      );
    assert.equal(text(), text());
  });

  test("with fewer operations of each client, or without watchers, the others begin as they did", () => {
    const firsts = (options: Partial<WorkloadOptions>): unknown[] => {
      // The first call must outlast the election, or it is never sent.
      const { asked } = runOnce("uniform", false, 2_000, { ...options, timeoutMs: 5_000 });
      const clients = Array.from({ length: OPTIONS.clients }, (_, i) => i + 1);
      return clients.map((n) => asked.find(({ client }) => client === n)?.call);
    };
    const whole = firsts({});
    assert.ok(whole.every((call) => call !== undefined));
    assert.deepEqual(firsts({ maxOperations: 1 }), whole);
    assert.deepEqual(firsts({ watchers: 0 }), whole);
  });

  test("every kind of request is sent, and most are done", () => {
    const { history } = runProfile("uniform", false, 20_000);
    const kinds = new Map<string, { asked: number; done: number }>();
    for (const { call, answer } of history.operations) {
      const kind = kinds.get(call.kind) ?? { asked: 0, done: 0 };
      kind.asked++;
      if (answer?.kind === call.kind) kind.done++;
      kinds.set(call.kind, kind);
    }
    for (const kind of ["put", "range", "deleteRange", "txn", "leaseGrant", "leaseKeepAlive", "leaseTimeToLive"]) {
      const { asked, done } = kinds.get(kind) ?? { asked: 0, done: 0 };
      assert.ok(asked > 50 && done > asked / 2, `${kind}: ${done} of ${asked}`);
    }
    for (const kind of ["compact", "leaseRevoke"]) assert.ok(kinds.get(kind)!.done > 10, kind);
  });

  test("requests survive encoding, and few are invalid", () => {
    const { history } = runProfile("uniform", false);
    let invalid = 0;
    for (const { call } of history.operations) {
      assert.deepEqual(roundTrip(call), call.request);
      if (isInvalid(call)) invalid++;
    }
    const part = invalid / history.operations.length;
    assert.ok(part > 0.002 && part < 0.03, `${invalid} of ${history.operations.length}`);
  });

  test("random watchers use every watch option", () => {
    const { history } = runProfile("uniform", true, 20_000, MANY_WATCHERS);
    const requests = history.watches.filter(({ client }) => client > 300 && client < 500);
    const deliveries = requests.flatMap(({ deliveries: all }) => all);
    for (const kind of ["created", "events", "progress", "canceled", "lost"]) {
      assert.ok(
        deliveries.some((delivery) => delivery.kind === kind),
        kind,
      );
    }
    assert.ok(deliveries.some((delivery) => delivery.kind === "canceled" && delivery.compactRevision > 0));
    assert.ok(requests.some(({ resumes }) => resumes !== undefined));
    for (const name of ["prevKv", "fragment", "progressNotify"] as const) {
      assert.ok(
        requests.some(({ request }) => request[name]),
        name,
      );
    }
    assert.ok(requests.some(({ request }) => request.filters.length > 0));
    assert.ok(requests.some(({ request }) => request.watchId > 0));
    assert.ok(new Set(requests.map(({ stream }) => stream)).size > 20);
  });

  test("a resumed watch starts right after its last delivery", () => {
    const { history } = runProfile("uniform", true, 20_000, MANY_WATCHERS);
    let resumed = 0;
    for (const watch of history.watches) {
      if (watch.resumes === undefined) continue;
      const before = history.watches[watch.resumes]!;
      assert.equal(before.deliveries.at(-1)?.kind, "lost");
      assert.equal(watch.request.startRevision, endOf(before) + 1);
      resumed++;
    }
    assert.ok(resumed > 10);
  });

  test("followers see events across streams, and their views list again after a compaction", () => {
    const { history } = runProfile("uniform", true, 20_000, MANY_WATCHERS);
    const watches = history.watches.filter(({ member }) => member === ANY_MEMBER);
    assert.ok(eventsOf(watches).length > 500);
    assert.ok(history.listings!.filter(({ source }) => source === "view").length > 500);
    const lists = history.operations.filter(
      ({ client, call, answer }) =>
        client > 500 && call.kind === "range" && call.request.limit > 0 && answer?.kind === "range",
    );
    assert.ok(lists.length > new Set(watches.map(({ client }) => client)).size);
  });

  test("bank: every read of all accounts adds up to the total", () => {
    const { history } = runProfile("bank", true);
    const bank = bankOf(OPTIONS);
    assert.deepEqual(checkBank(history, bank), []);
    const moved = history.operations.filter(({ call, answer }) => call.kind === "txn" && succeeded(answer));
    assert.ok(moved.length > 100, `${moved.length} transfers`);
    assert.equal(checkBank(history, { ...bank, total: bank.total + 1 }).length > 100, true);
  });

  test("lock: tokens increase, holders never overlap, and no increment is lost", () => {
    const { history } = runProfile("lock", true, 20_000);
    assert.ok(history.holds.length > 20, `${history.holds.length} holds`);
    for (const lock of new Set(history.holds.map((hold) => hold.lock))) {
      const holds = withoutEvicted(history).filter((hold) => hold.lock === lock);
      assertIncreasing(holds.map(({ token }) => token));
      holds.slice(1).forEach((hold, i) => {
        assert.ok(holds[i]!.released!.order < hold.acquired.order, "one after the other");
      });
      assert.equal(countsOf(history, lock), undefined);
    }
  });

  test("hotKey: some swaps succeed and some conflict", () => {
    const { history } = runProfile("hotKey", false);
    const done = history.operations.filter(({ call, answer }) => isSwap(call) && succeeded(answer));
    const tried = history.operations.filter(({ call }) => isSwap(call));
    assert.ok(done.length > 100 && tried.length > done.length, `${done.length} of ${tried.length}`);
  });

  test("kubernetes: pages follow each other at one revision, and compactions happen", () => {
    const { history } = runProfile("kubernetes", false);
    const compactions = history.operations.filter(({ answer }) => answer?.kind === "compact");
    assert.ok(compactions.length >= 2);
    const pages = history.operations.filter(
      ({ call, answer }) =>
        call.kind === "range" && call.request.revision > 0 && call.request.limit > 0 && answer?.kind === "range",
    );
    assert.ok(pages.length > 10, `${pages.length} pages`);
    const listed = history.watches.filter(
      ({ request }) => request.startRevision > 1 && request.prevKv && request.progressNotify,
    );
    assert.ok(listed.length > 3);
  });

  test("leaseStorm: leases expire or are revoked, with keys attached", () => {
    const { log, history } = runProfile("leaseStorm", false);
    const asked = history.operations.filter(
      ({ call, answer }) => call.kind === "leaseRevoke" && answer?.kind === "leaseRevoke",
    );
    const revoked = log.filter(({ body }) => body?.kind === "leaseRevoke");
    assert.ok(asked.length > 20);
    assert.ok(revoked.length > asked.length + 20, "the others ended by themselves");
    const withKeys = history.operations.filter(
      ({ answer }) => answer?.kind === "leaseTimeToLive" && answer.response.keys.length > 0,
    );
    assert.ok(withKeys.length > 5);
  });

  test("a trace has every call and its return, under the same id", () => {
    const { events, history, asked } = runOnce("uniform", true, 5_000);
    const idsOf = (kind: string) => events.filter((event) => event.kind === kind).map(({ id }) => id!);
    const places = asked.map((operation) => history.operations.indexOf(operation));
    assert.deepEqual(idsOf("call"), places);
    assert.deepEqual(
      idsOf("return").sort((a, b) => a - b),
      places,
    );
    assert.ok(events.every(({ text }) => /^[ -~]+$/.test(text)));
    assert.ok(events.some(({ kind }) => kind === "watch"));
  });

  test("does nothing after its operations are used up", () => {
    const { history } = runOnce("uniform", false, 20_000, { maxOperations: 5, watchers: 0 });
    assert.equal(history.userCalls?.length, OPTIONS.clients * 5);
  });

  test("sends requests at the configured rate", () => {
    const { counts } = runOnce("uniform", false, 20_000, { rate: 50 });
    assert.ok(Math.abs(counts.operations / 20 - 50) < 10, `${counts.operations} in 20 s`);
  });
});

function succeeded(answer: Operation["answer"]): boolean {
  return answer?.kind === "txn" && answer.response.succeeded;
}

function isSwap(call: Call): boolean {
  return call.kind === "txn" && call.request.compare.some(({ key }) => decodeUtf8(key) === HOT_KEY);
}

/** Revisions of the events of watches, each revision once. */
function eventsOf(watches: readonly WatchRecord[]): number[] {
  return watches.flatMap(({ deliveries }) =>
    deliveries.flatMap((delivery) =>
      delivery.kind === "events" ? [...new Set(delivery.events.map(({ kv }) => kv!.modRevision))] : [],
    ),
  );
}

function assertIncreasing(numbers: readonly number[]): void {
  for (let i = 1; i < numbers.length; i++) assert.ok(numbers[i - 1]! < numbers[i]!, `${numbers[i - 1]} ${numbers[i]}`);
}

/** The revision up to which a watch has received everything. */
function endOf({ request, deliveries }: WatchRecord): number {
  let end = request.startRevision - 1;
  for (const delivery of deliveries) {
    if (delivery.kind === "created" && request.startRevision === 0) end = delivery.revision;
    if (delivery.kind === "progress") end = Math.max(end, delivery.revision);
    if (delivery.kind === "events") end = Math.max(end, ...delivery.events.map(({ kv }) => kv!.modRevision));
  }
  return end;
}

/** Checks that a lock's counter, as a watch saw it, increases by one each time. */
function countsOf({ watches }: History, lock: string): string | undefined {
  const whole = watches.filter(
    ({ client, member }) => client > 750 && member === watches.find((watch) => watch.client > 750)?.member,
  );
  let last = 0;
  /** A watcher that was told of a compaction has missed the counts in it. */
  let hasMissed = false;
  for (const { deliveries } of whole) {
    for (const delivery of deliveries) {
      hasMissed ||= delivery.kind === "canceled" && delivery.compactRevision > 0;
      if (delivery.kind !== "events") continue;
      for (const { kv, type } of delivery.events) {
        if (decodeUtf8(kv!.key) !== counterOf(lock) || type !== EventType.PUT) continue;
        const count = Number(payloadOf(kv!.value));
        if (hasMissed ? count <= last : count !== last + 1) return `${last} was followed by ${count}`;
        last = count;
        hasMissed = false;
      }
    }
  }
  return last > 0 ? undefined : "nobody counted";
}

function roundTrip(call: Call): unknown {
  switch (call.kind) {
    case "range":
      return KVService.range.decodeRequest(KVService.range.encodeRequest(call.request));
    case "put":
      return KVService.put.decodeRequest(KVService.put.encodeRequest(call.request));
    case "deleteRange":
      return KVService.deleteRange.decodeRequest(KVService.deleteRange.encodeRequest(call.request));
    case "txn":
      return KVService.txn.decodeRequest(KVService.txn.encodeRequest(call.request));
    case "compact":
      return KVService.compact.decodeRequest(KVService.compact.encodeRequest(call.request));
    case "leaseGrant":
      return LeaseService.leaseGrant.decodeRequest(LeaseService.leaseGrant.encodeRequest(call.request));
    case "leaseRevoke":
      return LeaseService.leaseRevoke.decodeRequest(LeaseService.leaseRevoke.encodeRequest(call.request));
    case "leaseKeepAlive":
      return LeaseService.leaseKeepAlive.decodeRequest(LeaseService.leaseKeepAlive.encodeRequest(call.request));
    case "leaseTimeToLive":
      return LeaseService.leaseTimeToLive.decodeRequest(LeaseService.leaseTimeToLive.encodeRequest(call.request));
  }
}

/** Whether the product's validation rejects a write. */
function isInvalid(call: Call): boolean {
  try {
    if (call.kind === "put") checkPut(call.request);
    if (call.kind === "txn") checkTxn(call.request, 128);
    return false;
  } catch (error) {
    assert.ok(error instanceof MachineError);
    return true;
  }
}
