import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import {
  type Event,
  EventType,
  FilterType,
  type KeyValue,
  newEvent,
  newWatchCreateRequest,
  type WatchCreateRequest,
} from "@quorate/proto";
import type { Call, History, LogEntry, Moment, WatchDelivery, WatchRecord } from "../../history/history.ts";
import { type Replay, replayLog } from "../replay.ts";
import { compact, del, put, toBody, txn } from "../testing/history-builder.ts";
import { checkWatches, type WatchCheckOptions } from "./watch-check.ts";
import { WatchHistory } from "./watch-history.ts";

/** Entry i of the log is committed at 10 i; what is delivered by default comes long after. */
const at = (order: number): Moment => ({ ms: order, order });
const LATE = 1000;
let clock = LATE;
const later = (): Moment => at(clock++);

/** Replays these calls, one log entry each. */
function replay(calls: readonly Call[]): Replay {
  const log = calls.map((call, i): LogEntry => {
    const moments = { proposed: at(10 * i + 5), committed: at(10 * i + 10) };
    return { index: i + 1, term: 1, requestId: 0n, body: toBody(call), ...moments };
  });
  return replayLog(log);
}

/**
 *     revision   2     3      4        5          6      7      8
 *                a=1   b=1    a=2 b=2  delete a   a=3    c=1    b deleted
 */
const CALLS: readonly Call[] = [
  put("a", "1"),
  put("b", "1"),
  txn([], [put("a", "2"), put("b", "2")]),
  del("a"),
  put("a", "3"),
  put("c", "1"),
  del("b"),
];

const REPLAYED = replay(CALLS);
/** This replay of `CALLS` ends with a compaction to revision 5, at moment 80. */
const COMPACTED = replay([...CALLS, compact(5)]);
const { events: EVENTS } = new WatchHistory(REPLAYED);

/** The correct event of a key at a revision: "a@4". */
function event(name: string, change: Partial<KeyValue> = {}): Event {
  const { type, kv } = EVENTS.find(({ key, revision }) => `${key}@${revision}` === name)!;
  return newEvent({ type, kv: { ...kv, ...change } });
}

function withPrev(name: string, change: Partial<KeyValue> = {}): Event {
  const { prevKv } = EVENTS.find(({ key, revision }) => `${key}@${revision}` === name)!;
  return { ...event(name), prevKv: prevKv === undefined ? undefined : { ...prevKv, ...change } };
}

const created = (revision: number): WatchDelivery => ({ kind: "created", at: later(), revision });
const progress = (revision: number): WatchDelivery => ({ kind: "progress", at: later(), revision });
const lost = (): WatchDelivery => ({ kind: "lost", at: later() });
const compacted = (compactRevision: number, moment = later()): WatchDelivery => ({
  kind: "canceled",
  at: moment,
  compactRevision,
  reason: "",
});

/** One response with these events, under the header of the newest revision. */
function events(...list: readonly (string | Event)[]): WatchDelivery {
  return eventsAt(8, ...list);
}

function eventsAt(revision: number, ...list: readonly (string | Event)[]): WatchDelivery {
  return { kind: "events", at: later(), revision, events: list.map((e) => (typeof e === "string" ? event(e) : e)) };
}

const ALL: Partial<WatchCreateRequest> = { key: bytesFromLatin1("a"), rangeEnd: Uint8Array.of(0), startRevision: 1 };

function watch(
  request: Partial<WatchCreateRequest>,
  deliveries: WatchDelivery[],
  more: Partial<WatchRecord> = {},
): WatchRecord {
  return {
    client: 1,
    member: 7n,
    stream: 1,
    watchId: 0,
    request: newWatchCreateRequest({ ...ALL, ...request }),
    created: deliveries[0]?.at ?? later(),
    resumes: undefined,
    deliveries,
    ...more,
  };
}

function check(
  watches: readonly WatchRecord[],
  replayed: Replay = REPLAYED,
  options: WatchCheckOptions = {},
): string[] {
  const history: History = { operations: [], watches, holds: [] };
  return checkWatches(history, replayed, options).map(({ rule }) => rule);
}

const EVERYTHING = ["a@2", "b@3", "a@4", "b@4", "a@5", "a@6", "c@7", "b@8"];

describe("sim/check/watch/watch-check", () => {
  it("accepts a complete watch, in any batches of whole revisions", () => {
    assert.deepEqual(check([watch({}, [created(8), events(...EVERYTHING), progress(8)])]), []);
    const portions = [
      created(8),
      events("a@2"),
      events("b@3", "a@4", "b@4"),
      events("a@5"),
      events("a@6", "c@7", "b@8"),
    ];
    assert.deepEqual(check([watch({}, portions)]), []);
  });

  it("accepts watches of one key, with filters, from the current or a future revision, and with prevKv", () => {
    const key = { key: bytesFromLatin1("a"), rangeEnd: new Uint8Array(0) };
    const good = [
      watch(key, [created(8), events("a@2", "a@4", "a@5", "a@6")]),
      watch({ filters: [FilterType.NOPUT] }, [created(8), events("a@5", "b@8")], { watchId: 1 }),
      watch({ filters: [FilterType.NODELETE], startRevision: 5 }, [created(8), events("a@6", "c@7")], { watchId: 2 }),
      watch({ startRevision: 0 }, [created(6), events("c@7"), events("b@8")], { watchId: 3 }),
      watch({ startRevision: 8 }, [created(3), events("b@8")], { watchId: 4 }),
      watch({ prevKv: true, startRevision: 4 }, [created(8), events(withPrev("a@4"), withPrev("b@4"))], { watchId: 5 }),
      watch({ startRevision: 99 }, [created(8)], { watchId: 6 }),
    ];
    assert.deepEqual(check(good), []);
  });

  it("accepts a stream that breaks anywhere and is resumed on another", () => {
    const first = watch({}, [created(8), events("a@2", "b@3"), lost()]);
    const second = watch({ startRevision: 4 }, [created(4), eventsAt(4, "a@4", "b@4"), progress(4)], {
      stream: 2,
      resumes: 0,
    });
    const third = watch({ startRevision: 5 }, [created(8), events("a@5")], { stream: 3, resumes: 1 });
    assert.deepEqual(check([first, second, third]), []);
  });

  it("accepts a cancellation by compaction, and a watch from the compact revision itself", () => {
    const good = [
      watch({ startRevision: 3 }, [created(8), compacted(5)]),
      watch({ startRevision: 5 }, [created(8), events("a@5", "a@6")], { watchId: 1 }),
      watch({}, [created(8), events("a@2"), compacted(5)], { watchId: 2 }),
      watch({ prevKv: true, startRevision: 5 }, [created(8), events(event("a@5"), withPrev("a@6"))], { watchId: 3 }),
    ];
    assert.deepEqual(check(good, COMPACTED), []);
  });

  it("accepts finished watches that have received the whole history", () => {
    const both = [1, 2].map((stream) =>
      watch({}, [created(8), events(...EVERYTHING)], { stream, member: BigInt(stream) }),
    );
    assert.deepEqual(check(both, REPLAYED, { finished: { watches: [0, 1], revision: 8 } }), []);
  });

  const open = created(8);
  const bad: readonly (readonly [what: string, rule: string, record: WatchRecord, replayed?: Replay])[] = [
    ["a gap", "C4 reliable", watch({}, [open, events("a@2", "a@4", "b@4")])],
    ["a gap between responses", "C4 reliable", watch({}, [open, events("a@2"), events("a@5")])],
    ["a missing deletion", "C4 reliable", watch({}, [open, events("a@2", "b@3", "a@4", "b@4", "a@6")])],
    ["a first change that is missing", "C4 reliable", watch({}, [open, events("b@3")])],
    ["events in the wrong order", "C4 ordered", watch({}, [open, events("b@3", "a@2")])],
    [
      "the changes of one revision in the wrong order",
      "C4 ordered",
      watch({}, [open, events("a@2", "b@3", "b@4", "a@4")]),
    ],
    [
      "time travel after a snapshot",
      "C4 ordered",
      watch({}, [open, events("a@2", "b@3", "a@4", "b@4"), events("b@3", "a@4", "b@4")]),
    ],
    ["an event twice in one response", "C4 unique", watch({}, [open, events("a@2", "a@2")])],
    ["an event twice in two responses", "C4 unique", watch({}, [open, events("a@2"), events("a@2", "b@3")])],
    ["a revision that is split", "C4 atomic", watch({}, [open, events("a@2", "b@3", "a@4"), events("b@4")])],
    ["half a revision at the end", "C4 atomic", watch({}, [open, events("a@2", "b@3", "a@4"), lost()])],
    ["progress too early", "C4 bookmarkable", watch({}, [open, events("a@2"), progress(8)])],
    ["progress before the first event", "C4 bookmarkable", watch({}, [open, progress(8), events(...EVERYTHING)])],
    ["progress of a watch that begins later", "C4 bookmarkable", watch({ startRevision: 20 }, [open, progress(8)])],
    [
      "an old event on a watch of the future",
      "C4 below start",
      watch({ startRevision: 7 }, [open, events("a@6", "c@7")]),
    ],
    [
      "an event from before a watch of the present",
      "C4 below start",
      watch({ startRevision: 0 }, [created(7), events("c@7")]),
    ],
    ["a key out of the range", "C4 filter", watch({ rangeEnd: bytesFromLatin1("b") }, [open, events("a@2", "b@3")])],
    ["a put that is filtered out", "C4 filter", watch({ filters: [FilterType.NOPUT] }, [open, events("a@2")])],
    [
      "a deletion that is filtered out",
      "C4 filter",
      watch({ filters: [FilterType.NODELETE], startRevision: 5 }, [open, events("a@5")]),
    ],
    ["no previous value", "C4 prev kv", watch({ prevKv: true, startRevision: 4 }, [open, events("a@4", "b@4")])],
    [
      "a wrong previous value",
      "C4 prev kv",
      watch({ prevKv: true, startRevision: 8 }, [open, events(withPrev("b@8", { value: bytesFromLatin1("x") }))]),
    ],
    [
      "a previous value of a key that did not exist",
      "C4 prev kv",
      watch({ prevKv: true, startRevision: 7 }, [open, events({ ...event("c@7"), prevKv: event("b@3").kv })]),
    ],
    [
      "a previous value that nobody asked for",
      "C4 prev kv",
      watch({ startRevision: 8 }, [open, events(withPrev("b@8"))]),
    ],
    [
      "no previous value although the revision before is not compacted",
      "C4 prev kv",
      watch({ prevKv: true, startRevision: 6 }, [open, events("a@6", "c@7", "b@8")]),
      COMPACTED,
    ],
    [
      "a put that claims to create",
      "C4 is create",
      watch({ startRevision: 4 }, [open, events(event("a@4", { version: 1 }), "b@4")]),
    ],
    [
      "a creation that looks like an update",
      "C4 is create",
      watch({ startRevision: 6 }, [open, events(event("a@6", { createRevision: 2, version: 3 }))]),
    ],
    ["another value", "C4 content", watch({}, [open, events(event("a@2", { value: bytesFromLatin1("2") }))])],
    ["another lease", "C4 content", watch({}, [open, events(event("a@2", { lease: 5n }))])],
    [
      "a put delivered as a deletion",
      "C4 content",
      watch({}, [open, events({ ...event("a@2"), type: EventType.DELETE })]),
    ],
    [
      "an event without a change",
      "C4 invented",
      watch({}, [open, events(event("a@2", { modRevision: 3, createRevision: 3 }))]),
    ],
    [
      "an event that is not committed",
      "C4 not durable",
      watch({ startRevision: 8 }, [
        { kind: "created", at: at(65), revision: 6 },
        { kind: "events", at: at(69), revision: 8, events: [event("b@8")] },
      ]),
    ],
    [
      "a header of a revision that is not committed",
      "C4 not durable",
      watch({ startRevision: 0 }, [{ kind: "created", at: at(30), revision: 4 }]),
    ],
    [
      "a header that goes back",
      "C4 header",
      watch({ startRevision: 0 }, [created(8), { kind: "progress", at: later(), revision: 7 }]),
    ],
    [
      "an event above its header",
      "C4 header",
      watch({}, [created(1), { kind: "events", at: later(), revision: 1, events: [event("a@2")] }]),
    ],
    ["a compaction that never happened", "C4 gap", watch({ startRevision: 3 }, [open, compacted(5)])],
    [
      "a compaction that was not committed yet",
      "C4 gap",
      watch({ startRevision: 3 }, [{ kind: "created", at: at(75), revision: 8 }, compacted(5, at(80))], {}),
      COMPACTED,
    ],
    ["cancelled though not behind", "C4 gap", watch({ startRevision: 5 }, [open, compacted(5)]), COMPACTED],
    [
      "cancelled after progress beyond",
      "C4 gap",
      watch({ startRevision: 1 }, [open, events(...EVERYTHING), compacted(5)]),
      COMPACTED,
    ],
    [
      "the missing deletion at the compacted revision",
      "C4 reliable",
      watch({ startRevision: 5 }, [open, events("a@6")]),
      COMPACTED,
    ],
    [
      "history skipped silently",
      "C4 gap",
      watch({ startRevision: 3 }, [created(9), progress(9)]),
      replay([...CALLS, compact(5), put("d", "1")]),
    ],
    ["an event before it was created", "C4 created", watch({}, [events("a@2")])],
    ["an event after the end", "C4 after the end", watch({}, [open, lost(), events("a@2")])],
  ];
  for (const [what, rule, record, replayed] of bad) {
    it(`rejects ${what}`, () => {
      assert.deepEqual(check([record], replayed ?? REPLAYED), [rule]);
    });
  }

  it("rejects a resumed watch that skips or repeats a revision", () => {
    const first = watch({}, [created(8), events("a@2", "b@3"), lost()]);
    for (const startRevision of [3, 5]) {
      const second = watch({ startRevision }, [created(8)], { stream: 2, resumes: 0 });
      assert.deepEqual(check([first, second]), ["C4 resumable"]);
    }
  });

  it("rejects a finished watch that is incomplete, and one with different content", () => {
    const whole = watch({}, [created(8), events(...EVERYTHING)]);
    const short = watch({}, [created(8), events("a@2", "b@3")], { stream: 2 });
    const options = { finished: { watches: [0, 1], revision: 8 } };
    assert.deepEqual(check([whole, short], REPLAYED, options), ["C4 reliable"]);
    const other = watch({}, [created(8), events(event("a@2", { value: bytesFromLatin1("9") }))], { stream: 2 });
    assert.deepEqual(check([whole, other], REPLAYED, options), ["C4 content"]);
  });

  it("rejects two open watches with one id on one stream, but allows reuse after the end", () => {
    const one = watch({ startRevision: 0 }, [created(8)]);
    const two = watch({ startRevision: 0 }, [created(8)]);
    assert.deepEqual(check([one, two]), ["C4 watch id"]);
    const ended = watch({ startRevision: 0 }, [created(8), lost()]);
    assert.deepEqual(check([ended, watch({ startRevision: 0 }, [created(8)])]), []);
  });

  it("names the watch and the event in its message", () => {
    const history: History = { operations: [], watches: [watch({}, [created(8), events("b@3")])], holds: [] };
    const [violation] = checkWatches(history, REPLAYED);
    const sentence = 'watch 0 of client 1 at member 7: "b" at revision 3 came next, and revision 2 never did';
    assert.equal(violation?.sentence, sentence);
  });
});
