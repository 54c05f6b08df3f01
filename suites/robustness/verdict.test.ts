import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { NOT_LINEARIZABLE, verdictOf } from "./verdict.ts";

const lines = (values) => values.map((value) => `${JSON.stringify(value)}\n`).join("");
const PASSED = [
  "Loaded client reports",
  "Loaded persisted requests",
  "Validation assumptions fulfilled",
  "Linearization validation passes",
  "Watch validation passes",
  "Serializable validation passes",
].map((message) => ({ message, condition: true }));

function problemsOf({ successes = 900, revision = 300, assertions = PASSED, log = "", exitCode = 0, defrags = [""] }) {
  const traffic = lines([
    { level: "info", msg: "Finished simulating Traffic", "max-revision": revision },
    { level: "info", msg: "Completed traffic generation", successes },
  ]);
  const reported = lines([{ antithesis_sdk: {} }, ...assertions.map((one) => ({ antithesis_assert: one }))]);
  const operation = (Type, error) => `${JSON.stringify({ Input: { Type }, Output: { Error: error } }, null, 2)}\n`;
  const history = operation("txn", "") + defrags.map((error) => operation("defragment", error)).join("");
  return verdictOf({ exitCode: 0, log: traffic, assertions: "" }, { exitCode, log, assertions: reported }, [history])
    .problems;
}

describe("robustness/verdict", () => {
  it("passes only if every validation reports a success", () => {
    assert.deepEqual(problemsOf({}), []);
    for (const [i, { message }] of PASSED.entries()) {
      assert.deepEqual(problemsOf({ assertions: PASSED.toSpliced(i, 1) }), [`"${message}" was not checked`]);
      const assertions = PASSED.with(i, { message, condition: false, details: {} });
      assert.deepEqual(problemsOf({ assertions }), [`"${message}" is false: {}`]);
    }
  });

  it("tells a history that is not linearizable from a search that timed out", () => {
    const after = (msg) =>
      problemsOf({ assertions: PASSED.with(3, { ...PASSED[3], condition: false, details: { msg } }) });
    assert.deepEqual(after("illegal"), [NOT_LINEARIZABLE]);
    assert.notDeepEqual(after("timed out"), [NOT_LINEARIZABLE]);
  });

  it("fails for a WAL that cannot be read, and for a panic", () => {
    const log = lines([{ level: "error", msg: "Failed to read WAL", error: "crc mismatch" }]);
    assert.deepEqual(problemsOf({ log }), ["finally logged an error: Failed to read WAL crc mismatch"]);
    assert.deepEqual(problemsOf({ log: "panic: no\n", exitCode: 2 }), ["finally exited with 2"]);
  });

  it("fails unless more than a tenth of the defragmentations have succeeded", () => {
    const timeouts = (count) => Array(count).fill("context deadline exceeded");
    assert.deepEqual(problemsOf({ defrags: ["", ...timeouts(8)] }), []);
    for (const defrags of [[], ["", ...timeouts(9)]]) assert.match(problemsOf({ defrags }).join(), /of Defragment/);
  });

  it("fails if too few requests or too few writes have succeeded", () => {
    for (const few of [{ successes: 199 }, { revision: 39 }]) assert.match(problemsOf(few).join(), /^too few/);
  });
});
