import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmAction, AlarmType, newLeaseGrantResponse, newPutRequest, newTxnResponse } from "@quorate/proto";
import { REFUSALS } from "../model/model-result.ts";
import { type Anomalies, messagesOf } from "./testing/anomalies.ts";
import {
  b,
  compact,
  del,
  get,
  grant,
  hasValue,
  put,
  revoke,
  txn,
  withFields,
  withRangeAt,
  withRevision,
} from "./testing/history-builder.ts";

/** Writes that violate KV1, KV5, KV6 or KV8. */
const BAD: Anomalies = {
  "C1 lost write": {
    "an acknowledged write that is not in the log": (s) => s.call(put("a", "3")).acknowledge(6),
  },
  "C1 duplicated write": {
    "a write that is done twice": (s) => s.call(put("a", "3")).commit().commit().answer(),
    "a write without an answer that is done twice": (s) => s.call(put("a", "3")).commit().commit().lose(),
  },
  "C1 acknowledged before commit": {
    "a write that is acknowledged before it is committed": (s) => {
      const early = s.call(put("a", "3"));
      early.acknowledge(6);
      early.commit();
    },
  },
  "C1 refused write took effect": {
    "a refused write that took effect": (s) => s.call(put("a", "3")).commit().refuse("etcdserver: too many requests"),
    "a put that is refused for a lease, and done": (s) => s.call(put("a", "3")).commit().refuse(REFUSALS.leaseNotFound),
  },
  "C1 wrong refusal": {
    "NOSPACE for an applied write before the alarm": (s) => s.call(put("a", "3")).commit().refuse(REFUSALS.noSpace),
    "a delete that is refused though it was done and found nothing": (s) =>
      s.call(del("zz")).commit().refuse(REFUSALS.keyNotFound),
    "a write that is refused for another reason than the log's": (s) =>
      s
        .call(put("a", "3", { lease: 7n }))
        .commit()
        .refuse(REFUSALS.keyNotFound),
  },
  "C1 refusal without an entry": {
    "an error that no log entry produced": (s) => s.call(revoke(7n)).refuse(REFUSALS.leaseNotFound),
  },
  "C1 real-time order": {
    "a write that is in the log before one that was complete when it was called": (s) => {
      s.put("a", "3");
      s.call(put("b", "3")).commit().lose();
      const [third, late] = s.log.splice(4, 2);
      s.log.push({ ...late!, index: 5 }, { ...third!, index: 6 });
    },
  },
  "C1 write before its call": {
    "a write that is in the log before it was called": (s) => {
      s.append({ kind: "put", value: newPutRequest({ key: b("a"), value: b("3") }) }, 5n);
      s.call(put("a", "3")).lose();
    },
  },
  "C1 altered write": {
    "an entry that asks for something else than its client": (s) => {
      const altered = s.call(put("a", "3"));
      s.append({ kind: "put", value: newPutRequest({ key: b("a"), value: b("E") }) }, 5n);
      altered.lose();
    },
  },
  "C1 write from nowhere": {
    "a write in the log that no client asked for": (s) =>
      s.append({ kind: "put", value: newPutRequest({ key: b("a"), value: b("3") }) }, 99n),
  },
  "C1 shared write": {
    "two operations with one entry": (s) => {
      const other = s.call(put("a", "1"));
      other.operation.proposals = [1n];
      other.lose();
    },
  },
  "C1 log order": {
    "a log whose indexes go back": (s) => s.log.push({ ...s.log[1]! }),
    "a log whose terms go back": (s) => {
      s.log.push({ ...s.log[3]!, index: 5, term: 0 });
    },
  },
  "C1 wrong revision": {
    "a write that returns the previous revision": (s) => s.do(put("a", "3"), withRevision(5)),
    "a revision that goes back after a crash": (s) => s.do(put("a", "3"), withRevision(4)),
    "a write that takes two revisions": (s) => s.do(put("a", "3"), withRevision(7)),
    "a delete of an absent key that takes a revision": (s) => s.do(del("zz"), withRevision(6)),
    "a transaction that takes a revision for each operation": (s) =>
      s.do(txn([], [put("a", "3"), put("b", "3")]), withRevision(7)),
    "a transaction that takes a revision and changes nothing": (s) =>
      s.do(txn([], [del("zz"), txn([], [get("a")])]), withRevision(6)),
    "an operation of a transaction that shows the revision before it": (s) =>
      s.do(
        txn([], [put("a", "3"), get("a")]),
        withRangeAt(1, { header: { clusterId: 0n, memberId: 0n, raftTerm: 0, revision: 5 } }),
      ),
    "a revocation that takes a revision for each key": (s) => {
      s.do(grant(7n));
      s.put("a", "3", { lease: 7n });
      s.put("b", "3", { lease: 7n });
      s.do(revoke(7n), withRevision(9));
    },
    "a grant of a lease that takes a revision": (s) => s.do(grant(7n), withRevision(6)),
    "a compaction that returns an older revision": (s) => s.do(compact(3), withRevision(4)),
  },
  "C1 wrong answer": {
    "a previous value that is too old": (s) =>
      s.do(put("a", "3", { prevKv: true }), withFields({ prevKv: s.kv("a", 2) })),
    "a previous value that nobody asked for": (s) => s.do(put("a", "3"), withFields({ prevKv: s.kv("a", 5) })),
    "a delete that counts wrong": (s) => s.do(del("a", "c"), withFields({ deleted: 1 })),
    "a delete that forgets a previous value": (s) => s.do(del("a", "c"), withFields({ prevKvs: [s.kv("a", 5)] })),
    "a transaction that takes the wrong branch": (s) =>
      s.do(txn([hasValue("a", "1")], [put("a", "3")], [put("a", "4")]), withFields({ succeeded: true })),
    "a range in a transaction that does not see its own write": (s) =>
      s.do(txn([], [put("a", "3"), get("a")]), withRangeAt(1, { kvs: [s.kv("a", 5)] })),
    "a transaction with an answer too few": (s) =>
      s.do(txn([], [put("a", "3"), put("b", "3")]), ({ responses }) => void responses.pop()),
    "a put with a lease that is gone, acknowledged": (s) =>
      s
        .call(put("a", "3", { lease: 7n }))
        .commit()
        .acknowledge(6),
    "a put that keeps the value of a key that is not there, acknowledged": (s) =>
      s
        .call(put("zz", "", { ignoreValue: true }))
        .commit()
        .acknowledge(6),
    "a put that is acknowledged though space has run out": (s) => {
      s.append({ kind: "alarm", value: { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE } });
      s.call(put("a", "3")).commit().acknowledge(6);
    },
    "a lease with another id than was asked for": (s) => s.do(grant(7n), withFields({ ID: 8n })),
    "a lease that lives shorter than was asked for": (s) => s.do(grant(7n, 60), withFields({ TTL: 59 })),
    "two leases that are raised to different times": (s) => {
      s.do(grant(7n, 1), withFields({ TTL: 2 }));
      s.do(grant(8n, 1), withFields({ TTL: 3 }));
    },
    "a short lease that is not raised as another was": (s) => {
      s.do(grant(7n, 1), withFields({ TTL: 5 }));
      s.do(grant(8n, 3));
    },
    "a grant of a lease that is there already": (s) => {
      s.do(grant(7n));
      s.call(grant(7n))
        .commit()
        .end({ kind: "leaseGrant", response: newLeaseGrantResponse({ ID: 7n, TTL: 60 }) });
    },
    "a compaction twice at the same revision, both done": (s) => {
      s.do(compact(3));
      s.call(compact(3))
        .commit()
        .end({ kind: "compact", response: { header: undefined } });
    },
    "a write that reads a compacted revision": (s) => {
      s.do(compact(4));
      s.call(txn([], [put("c", "1"), get("a", { revision: 3 })]))
        .commit()
        .end({ kind: "txn", response: newTxnResponse({ succeeded: true }) });
    },
  },
};

describe("sim/check/write-check", () => {
  for (const [rule, anomalies] of Object.entries(BAD)) {
    for (const [anomaly, build] of Object.entries(anomalies)) {
      it(`rejects ${anomaly}`, () => {
        for (const sentence of messagesOf(rule, build)) assert.match(sentence, /^[A-Z].{20,}\.$/);
      });
    }
  }
});
