import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { checkLinearizable } from "./linear-check.ts";
import {
  b,
  del,
  get,
  HistoryBuilder,
  hasValue,
  put,
  txn,
  wasModifiedAt,
  withFields,
  withFirstKv,
  withRevision,
} from "./testing/history-builder.ts";

/** Histories that no order of their operations explains. */
const BAD: Readonly<Record<string, (builder: HistoryBuilder) => unknown>> = {
  "a stale read": (s) => s.ask(get("a"), { as: 3 }),
  "a lost write": (s) => s.ask(get("a"), { as: 3, forge: withRevision(5) }),
  "a value from nowhere": (s) => s.ask(get("a"), { forge: withFirstKv({ value: b("?") }) }),
  "a version that skips one": (s) => s.ask(get("a"), { forge: withFirstKv({ version: 3 }) }),
  "a previous value that is too old": (s) =>
    s.do(put("a", "3", { prevKv: true }), withFields({ prevKv: s.kv("a", 2) })),
  "two swaps that both succeed on one value": (s) => {
    const one = s.call(txn([hasValue("a", "2")], [put("a", "x")]), 1).commit();
    const two = s.call(txn([hasValue("a", "2")], [put("a", "y")]), 2).commit();
    one.answer();
    two.answer({
      forge: (response) => {
        response.succeeded = true;
        response.header.revision = 7;
        response.responses = [];
      },
    });
  },
  "a swap that fails on the value that is there": (s) =>
    s.do(txn([wasModifiedAt("a", 4)], [put("a", "x")]), withFields({ succeeded: false, responses: [] })),
  "a write without an answer that is seen and then gone": (s) => {
    s.call(put("a", "3"), 2).commit().lose();
    s.ask(get("a"));
    s.ask(get("a"), { as: 5, forge: withRevision(6) });
  },
  "a write without an answer that comes back after it was overwritten": (s) => {
    s.call(put("a", "3"), 2).commit().lose();
    s.get("a");
    s.put("a", "4");
    s.ask(get("a"), { as: 6, forge: withRevision(7) });
  },
  "a key that comes back after its delete": (s) => {
    s.do(del("a"));
    s.ask(get("a"), { as: 5, forge: withRevision(6) });
  },
  "a delete that finds nothing where something is": (s) => s.do(del("a"), withFields({ deleted: 0, prevKvs: [] })),
  "a delete that finds something where nothing is": (s) =>
    s.do(del("zz"), withFields({ deleted: 1, prevKvs: [s.kv("a", 5)] })),
  "two writes with one revision": (s) => s.do(put("a", "3"), withRevision(4)),
  "a read in a transaction that is stale": (s) =>
    s.do(txn([], [get("a"), put("b", "3")]), ({ responses }) => {
      const range = responses[0]?.response;
      if (range?.kind === "responseRange") range.value.kvs = [s.kv("a", 3)];
    }),
  "a stale read among ten at once": (s) => {
    const writers = Array.from({ length: 8 }, (_, i) => s.call(put("a", `${i}`), i));
    for (const writer of writers) writer.commit();
    for (const writer of writers) writer.answer();
    s.ask(get("a"), { as: 6 });
  },
};

describe("sim/check/linear-check", () => {
  for (const [anomaly, build] of Object.entries(BAD)) {
    it(`rejects ${anomaly}`, () => {
      const builder = new HistoryBuilder().begin();
      build(builder);
      const rules = checkLinearizable(builder.history).map((violation) => violation.rule);
      assert.deepEqual(rules, ["C2 not linearizable"]);
    });
  }

  it("checks any number of concurrent operations", () => {
    const builder = new HistoryBuilder().begin();
    const writers = Array.from({ length: 40 }, (_, i) => builder.call(put("a", `${i}`), i).commit());
    for (const writer of writers) writer.answer();
    builder.get("a");
    assert.deepEqual(checkLinearizable(builder.history), []);
    builder.ask(get("a"), { forge: withFields({ kvs: [builder.kv("a", 44)] }) });
    assert.equal(checkLinearizable(builder.history).length, 1);
  });
});
