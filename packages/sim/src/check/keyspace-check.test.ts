import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  AlarmAction,
  AlarmType,
  CompareResult,
  CompareTarget,
  newCompare,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import { REFUSALS } from "../model/model-result.ts";
import { checkKeyspace } from "./keyspace-check.ts";
import { replayLog } from "./replay.ts";
import { violationsOf } from "./testing/anomalies.ts";
import {
  b,
  compact,
  del,
  get,
  grant,
  HistoryBuilder,
  hasValue,
  list,
  put,
  revoke,
  txn,
  wasModifiedAt,
  withFields,
  withRevision,
} from "./testing/history-builder.ts";

const STALE = { serializable: true };

/** Correct histories, each close to an incorrect one. */
const GOOD: Readonly<Record<string, (builder: HistoryBuilder) => void>> = {
  "one client after the other": (s) => {
    s.get("a");
    s.ask(list());
    s.do(del("a"));
    s.get("a");
    s.put("a", "3", { prevKv: true });
    s.get("a");
  },
  "reads on both sides of a write that is in progress": (s) => {
    const slow = s.call(put("a", "3"), 2);
    s.ask(get("a"));
    slow.commit();
    s.ask(get("b"), { as: 5 });
    s.ask(get("a"));
    slow.answer();
    s.get("a");
  },
  "two reads at once, the later answered from before": (s) => {
    const reader = s.call(get("a"), 2);
    s.put("a", "3");
    s.get("a");
    reader.answer({ as: 5 });
  },
  "writes that are answered in another order than done": (s) => {
    const one = s.call(put("a", "3"), 1);
    const two = s.call(put("a", "4"), 2);
    two.commit();
    one.commit();
    two.answer();
    one.answer();
    s.get("a");
  },
  "a write without an answer that was done": (s) => {
    s.call(put("a", "3"), 2).commit().lose();
    s.get("a");
  },
  "a write without an answer that was never done": (s) => {
    s.call(put("a", "3"), 2).lose();
    s.get("a");
  },
  "a write without an answer that is done much later": (s) => {
    const late = s.call(put("a", "3"), 2);
    late.lose();
    s.get("a");
    s.put("b", "3");
    late.commit();
    s.get("a");
    s.put("a", "4");
    s.get("a");
  },
  "a write that never ends": (s) => {
    s.call(put("a", "3"), 2).commit();
    s.get("a");
  },
  "a retry of a write that was done after all": (s) => {
    s.call(put("a", "3")).commit().lose();
    s.put("a", "3");
    s.get("a");
  },
  "many writes without an answer, of which some are seen": (s) => {
    for (let i = 0; i < 12; i++) {
      const lost = s.call(put("a", `lost ${i}`), 10 + i);
      if (i % 3 === 0) lost.commit();
      lost.lose();
      if (i % 2 === 0) s.get("a");
      s.put("a", `kept ${i}`);
      s.get("a");
    }
  },
  "a swap without an answer, and the one after it": (s) => {
    s.call(txn([hasValue("a", "2")], [put("a", "x")]), 2)
      .commit()
      .lose();
    s.do(txn([hasValue("a", "x")], [put("a", "y")], [get("a")]));
    s.get("a");
  },
  "two swaps without an answer, of which the second needs the first": (s) => {
    const one = s.call(txn([hasValue("a", "2")], [put("a", "x")]), 2);
    const two = s.call(txn([hasValue("a", "x")], [put("a", "y")]), 3);
    one.commit().lose();
    two.commit().lose();
    s.get("a");
  },
  "refusals for a reason": (s) => {
    s.do(put("a", "3", { lease: 9n }));
    s.do(put("zz", "", { ignoreValue: true }));
    s.do(revoke(9n));
    s.do(compact(99));
    s.call(put("", "1")).refuse("etcdserver: key is not provided");
    s.get("a");
  },
  "NOSPACE for a write that was applied": (s) => {
    const applied = s.call(put("a", "3")).commit();
    s.get("a");
    s.append({ kind: "alarm", value: { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE } });
    applied.refuse(REFUSALS.noSpace);
    s.do(put("a", "4"));
    s.do(grant(7n));
    s.do(del("a"));
  },
  "arbitrarily stale serializable reads": (s) => {
    s.ask(list(STALE), { as: 1 });
    s.ask(list(STALE), { as: 3 });
    s.ask(txn([], []), { as: 2 });
    s.call(get("a", { revision: 5, serializable: true })).refuse(REFUSALS.futureRevision);
  },
  "reads of the past, before and after a compaction": (s) => {
    s.ask(get("a", { revision: 2 }));
    s.do(compact(4));
    s.ask(get("a", { revision: 4 }));
    s.call(get("a", { revision: 3 })).refuse(REFUSALS.compacted);
    s.ask(get("a", { revision: 3, serializable: true }), { as: 4 });
    s.call(get("a", { revision: 6 })).refuse(REFUSALS.futureRevision);
    s.call(txn([], [get("a", { revision: 3 })])).refuse(REFUSALS.compacted);
  },
  "a read of the past while its revision is compacted": (s) => {
    const reader = s.call(get("a", { revision: 3 }), 2);
    s.do(compact(4));
    reader.answer();
  },
  "a compaction that is answered late, with a later revision": (s) => {
    const slow = s.call(compact(3), 2).commit();
    s.put("a", "3");
    slow.answer({ forge: withRevision(6) });
  },
  "leases: granted, attached, moved, and gone with their keys": (s) => {
    s.do(grant(7n, 1), withFields({ TTL: 2 }));
    s.do(grant(8n, 60));
    s.do(grant(7n, 60));
    s.put("a", "3", { lease: 7n });
    s.put("b", "3", { lease: 7n });
    s.put("b", "4", { lease: 8n });
    s.append({ kind: "leaseRevoke", value: { ID: 7n } }, 77n);
    s.get("a");
    s.get("b");
    s.put("a", "4");
    s.get("a");
    s.do(revoke(8n));
    s.get("b");
  },
  "transactions with everything in them": (s) => {
    s.do(txn([hasValue("a", "2")], [put("a", "3"), get("a"), del("b"), list()], [put("c", "1")]));
    s.do(txn([hasValue("a", "2")], [put("a", "4")], [txn([wasModifiedAt("a", 6)], [put("c", "1"), get("c")])]));
    s.do(txn([], [del("zz"), get("a", { revision: 3 }), put("d", "1")]));
    s.do(txn([], [get("a", { revision: 99 }), put("d", "2")]));
    const isThere = { target: CompareTarget.VERSION, result: CompareResult.GREATER };
    s.ask(txn([newCompare({ key: b("a"), rangeEnd: b("z"), ...isThere })], [list()]));
    s.ask(list({ sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.VALUE, limit: 2 }));
    for (const key of ["a", "b", "c", "d"]) s.get(key);
  },
  "twenty concurrent writes": (s) => {
    const writers = Array.from({ length: 20 }, (_, i) => s.call(put("a", `${i}`), i));
    for (const writer of writers) writer.commit();
    for (const writer of writers.reverse()) writer.answer();
    s.get("a");
    s.put("a", "last");
    s.get("a");
  },
};

describe("sim/check/keyspace-check", () => {
  for (const [name, build] of Object.entries(GOOD)) {
    it(`accepts ${name}`, () => {
      assert.deepEqual(violationsOf(build), []);
    });
  }

  it("explains a violation in its message", () => {
    const builder = new HistoryBuilder().begin();
    builder.put("a", "3");
    builder.ask(get("a"), { as: 5 });
    const [first, second] = checkKeyspace(builder.history, replayLog(builder.log));
    assert.equal(
      first?.sentence,
      "Operation #5 (get a), which client 1 sent to member 8e9e05c52164694d at 21 ms and that ended at 22 ms, was answered as of " +
        "revision 5, by a member that had seen nothing beyond log index 4; but operation #4 of client 1 had shown before it was " +
        "called that log index 5 was done. A linearizable read may not be older than what was known when it was called.",
    );
    assert.deepEqual(first.operations, [5, 4]);
    assert.equal(
      second?.sentence,
      'No order of what was done to key "a" explains the answer to operation #5 (get a), which client 1 sent to member ' +
        "8e9e05c52164694d at 21 ms and that ended at 22 ms: by all other answers, the key was " +
        '"3", modified at 6 as of revision 6, and nothing without an answer could come before it.',
    );
  });
});
