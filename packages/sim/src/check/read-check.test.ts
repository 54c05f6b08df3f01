import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { REFUSALS } from "../model/model-result.ts";
import { type Anomalies, messagesOf } from "./testing/anomalies.ts";
import {
  b,
  compact,
  del,
  get,
  hasValue,
  list,
  put,
  txn,
  withFields,
  withFirstKv,
  withRevision,
} from "./testing/history-builder.ts";

const STALE = { serializable: true };

/** Serializable and historical reads that violate KV4 or KV7. */
const BAD: Anomalies = {
  "C3 wrong read": {
    "a serializable read of a fork": (s) => s.ask(get("a", STALE), { as: 3, forge: withFirstKv({ value: b("fork") }) }),
    "a serializable read that mixes two revisions": (s) =>
      s.ask(list(STALE), { as: 3, forge: ({ kvs }) => void kvs.splice(1, 1, s.kv("b", 5)) }),
    "a serializable transaction that takes the wrong branch": (s) =>
      s.ask(txn([hasValue("a", "2")], [get("a", STALE)], [get("b", STALE)]), {
        as: 3,
        forge: withFields({ succeeded: true }),
      }),
    "a historic read of another revision": (s) =>
      s.ask(get("a", { revision: 3 }), { forge: withFields({ kvs: [s.kv("a", 4)] }) }),
    "a historic read that leaves out what was deleted later": (s) => {
      s.do(del("a"));
      s.ask(get("a", { revision: 4 }), { forge: withFields({ kvs: [], count: 0 }) });
    },
    "a historic read that has lost a version to a compaction": (s) => {
      s.do(compact(4));
      s.ask(get("a", { revision: 4 }), { forge: withFields({ kvs: [], count: 0 }) });
    },
  },
  "C3 revision from nowhere": {
    "a serializable read of a revision that never existed": (s) => s.ask(get("a", STALE), { forge: withRevision(6) }),
  },
  "C3 dirty read": {
    "a serializable read of what is not committed": (s) => s.askUncommitted(get("a", STALE)),
  },
  "C3 compacted revision answered": {
    "a historic read that is answered after its revision was compacted": (s) => {
      s.do(compact(4));
      s.put("a", "3");
      s.ask(get("a", { revision: 3 }));
    },
    "a serializable read of the past on a member that has compacted it": (s) => {
      s.do(compact(4));
      s.put("a", "3");
      s.ask(get("a", { revision: 3, serializable: true }));
    },
    "a read-only transaction that reads what is compacted": (s) => {
      s.do(compact(4));
      s.put("a", "3");
      s.ask(txn([], [get("a", { revision: 3 })]));
    },
  },
  "C1 stale read": {
    "a historic read that misses the compaction before it": (s) => {
      s.do(compact(4));
      s.ask(get("a", { revision: 3 }));
    },
    "a read that is refused as in the future for a revision that is known": (s) =>
      s.call(get("a", { revision: 5 })).refuse(REFUSALS.futureRevision),
  },
  "C3 future revision answered": {
    "a read of the future that is answered": (s) => s.ask(get("a", { revision: 6 })),
    "a stale member that answers for a revision that it has not reached": (s) =>
      s.ask(get("a", { revision: 5, serializable: true }), { as: 4 }),
  },
  "C3 compacted without reason": {
    "a read that is refused as compacted before any compaction": (s) =>
      s.call(get("a", { revision: 3 })).refuse(REFUSALS.compacted),
    "a read at the compacted revision itself that is refused": (s) => {
      s.do(compact(3));
      s.call(get("a", { revision: 3 })).refuse(REFUSALS.compacted);
    },
    "a read that is refused for a compaction that comes later": (s) => {
      s.call(get("a", { revision: 3 })).refuse(REFUSALS.compacted);
      s.do(compact(4));
    },
    "a read of the present that is refused as compacted": (s) => {
      s.do(compact(4));
      s.call(get("a")).refuse(REFUSALS.compacted);
    },
  },
  "C3 future without reason": {
    "a read of the first revision that is refused as in the future": (s) =>
      s.call(get("a", { revision: 1 })).refuse(REFUSALS.futureRevision),
    "a read of the present that is refused as in the future": (s) => {
      s.call(put("a", "3"), 2).commit().answer();
      s.call(get("a")).refuse(REFUSALS.futureRevision);
    },
  },
};

describe("sim/check/read-check", () => {
  for (const [rule, anomalies] of Object.entries(BAD)) {
    for (const [anomaly, build] of Object.entries(anomalies)) {
      it(`rejects ${anomaly}`, () => {
        for (const sentence of messagesOf(rule, build)) assert.match(sentence, /^[A-Z].{20,}\.$/);
      });
    }
  }
});
