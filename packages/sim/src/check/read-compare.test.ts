import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newLeaseKeepAliveResponse, newResponseHeader, SortOrder, SortTarget } from "@quorate/proto";
import { type Anomalies, messagesOf } from "./testing/anomalies.ts";
import {
  b,
  del,
  get,
  grant,
  list,
  put,
  revoke,
  txn,
  wasModifiedAt,
  withFields,
  withFirstKv,
  withRevision,
} from "./testing/history-builder.ts";

/** Linearizable reads that violate KV2, KV3, KV5 or KV6. */
const BAD: Anomalies = {
  "C1 stale read": {
    "a stale read": (s) => s.ask(get("a"), { as: 3 }),
    "a read that is older than another one before it": (s) => {
      const slow = s.call(put("a", "3"), 2).commit();
      s.ask(get("a"));
      s.ask(get("a"), { as: 5 });
      slow.answer();
    },
    "a read that is older than what a serializable read has shown": (s) => {
      s.call(put("a", "3"), 2).commit().lose();
      s.ask(get("b", { serializable: true }));
      s.ask(get("a"), { as: 5 });
    },
    "a read-only transaction that is stale": (s) => s.ask(txn([], [get("a")]), { as: 4 }),
    "a read that still sees what was deleted before it": (s) => {
      s.do(del("a"));
      s.ask(get("a"), { as: 5 });
    },
    "a read that misses a revocation": (s) => {
      s.do(grant(7n));
      s.put("c", "1", { lease: 7n });
      s.do(revoke(7n));
      s.ask(get("c"), { as: 6 });
    },
  },
  "C1 dirty read": {
    "a dirty read of a value that is not committed yet": (s) => {
      s.askUncommitted(get("a"));
    },
  },
  "C1 read from the future": {
    "a read of a value that nobody has proposed yet": (s) => {
      const early = s.ask(get("a"));
      s.put("a", "3");
      const answer = s.read(get("a"), 6);
      s.operations[s.operations.indexOf(early)] = { ...early, answer };
    },
  },
  "C1 revision from nowhere": {
    "a revision that the log has never made": (s) => s.ask(get("a"), { forge: withRevision(9) }),
    "a revision below the first": (s) => s.ask(get("a"), { forge: withRevision(0) }),
    "a revision in the header of a renewal that never existed": (s) => {
      const response = newLeaseKeepAliveResponse({ header: newResponseHeader({ revision: 6 }), ID: 7n, TTL: 1 });
      s.call({ kind: "leaseKeepAlive", request: { ID: 7n } }).end({ kind: "leaseKeepAlive", response });
    },
  },
  "C1 wrong read": {
    "a read of a value that was never written": (s) => s.ask(get("a"), { forge: withFirstKv({ value: b("?") }) }),
    "a read that says it is new and is not": (s) => s.ask(get("a"), { as: 3, forge: withRevision(5) }),
    "a write that got lost": (s) => s.ask(get("a"), { forge: withFields({ kvs: [], count: 0 }) }),
    "a wrong count": (s) => s.ask(list({ limit: 1 }), { forge: withFields({ count: 1 }) }),
    "a count that counts a deleted key": (s) => {
      s.do(del("a"));
      s.ask(list({ countOnly: true }), { forge: withFields({ count: 2 }) });
    },
    "no more, though there is": (s) => s.ask(list({ limit: 1 }), { forge: withFields({ more: false }) }),
    "more, though there is not": (s) => s.ask(list({ limit: 2 }), { forge: withFields({ more: true }) }),
    "a limit that is not kept": (s) => s.ask(list({ limit: 1 }), { forge: ({ kvs }) => void kvs.push(s.kv("b", 5)) }),
    "a wrong order of a sort": (s) => {
      const sort = { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
      s.ask(list(sort), { forge: ({ kvs }) => void kvs.reverse() });
    },
    "a limit that cuts after a sort that comes later": (s) => {
      s.put("a", "3");
      const sort = { sortOrder: SortOrder.NONE, sortTarget: SortTarget.MOD, limit: 1 };
      s.put("c", "1");
      s.ask(list(sort), { forge: withFields({ kvs: [s.kv("c", 7)] }) });
    },
    "a value where only keys were asked for": (s) =>
      s.ask(list({ keysOnly: true }), { forge: withFirstKv({ value: b("2") }) }),
    "a key beyond a bound of its revision": (s) =>
      s.ask(list({ maxModRevision: 4 }), { forge: ({ kvs }) => void kvs.push(s.kv("b", 5)) }),
    "a key outside of its interval": (s) =>
      s.ask(get("a", { rangeEnd: b("b") }), { forge: ({ kvs }) => void kvs.push(s.kv("b", 5)) }),
    "a transaction of which one half is seen": (s) => {
      s.do(txn([], [put("a", "3"), put("b", "3")]));
      s.ask(list(), { forge: ({ kvs }) => void kvs.splice(1, 1, s.kv("b", 5)) });
    },
    "a transaction of which one half is there before the other": (s) => {
      const both = s.call(txn([], [put("a", "3"), put("b", "3")]), 2).commit();
      s.ask(list(), { as: 5, forge: ({ kvs }) => void kvs.splice(0, 1, s.kv("a", 6)) });
      both.answer();
    },
    "a revocation that is seen one key at a time": (s) => {
      s.do(grant(7n));
      s.put("a", "3", { lease: 7n });
      s.put("b", "3", { lease: 7n });
      const slow = s.call(revoke(7n), 2).commit();
      s.ask(list(), { forge: withFields({ kvs: [s.kv("b", 7)], count: 1 }) });
      slow.answer();
    },
    "a version that is not reset by a delete": (s) => {
      s.do(del("a"));
      s.put("a", "3");
      s.ask(get("a"), { forge: withFirstKv({ version: 3 }) });
    },
    "a create revision from before a delete": (s) => {
      s.do(del("a"));
      s.put("a", "3");
      s.ask(get("a"), { forge: withFirstKv({ createRevision: 2 }) });
    },
    "a create revision that moves with each put": (s) => s.ask(get("a"), { forge: withFirstKv({ createRevision: 4 }) }),
    "a key that kept its lease though it was put without one": (s) => {
      s.do(grant(7n));
      s.put("a", "3", { lease: 7n });
      s.put("a", "4");
      s.ask(get("a"), { forge: withFirstKv({ lease: 7n }) });
    },
    "a key that outlives its lease": (s) => {
      s.do(grant(7n));
      s.put("c", "1", { lease: 7n });
      s.do(revoke(7n));
      s.ask(get("c"), { as: 6, forge: withRevision(7) });
    },
    "a key that went with a lease that it had left": (s) => {
      s.do(grant(7n));
      s.put("a", "3", { lease: 7n });
      s.put("a", "4");
      s.do(revoke(7n));
      s.ask(get("a"), { forge: withFields({ kvs: [], count: 0 }) });
    },
    "a read-only transaction that takes the wrong branch": (s) =>
      s.ask(txn([wasModifiedAt("a", 4)], [get("a")], [get("b")]), { forge: withFields({ succeeded: false }) }),
  },
};

describe("sim/check/read-compare", () => {
  for (const [rule, anomalies] of Object.entries(BAD)) {
    for (const [anomaly, build] of Object.entries(anomalies)) {
      it(`rejects ${anomaly}`, () => {
        for (const sentence of messagesOf(rule, build)) assert.match(sentence, /^[A-Z].{20,}\.$/);
      });
    }
  }
});
