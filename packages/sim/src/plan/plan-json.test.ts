import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "./draw-plan.ts";
import { formatPlan, parseHint, parsePlan } from "./plan-json.ts";

const text = formatPlan(drawPlan(3, { favour: ["crash"], voters: 3 }));

describe("sim/plan-json", () => {
  for (const [what, from, to, message] of [
    ["no JSON", "{", "", /^the plan is not JSON/],
    ["a misspelt option", '"snapshotCount"', '"snapshotcount"', /has no field snapshotcount/],
    ["a wrong type", '"tickMs": ', '"tickMs": "x", "": ', /plan\.options\.member/],
    ["an unknown kind", '"kind":"crash"', '"kind":"crush"', /plan\.faults\[\d+\]\.kind must be one of crash, /],
    ["a missing field", /,"downMs":\d+/, "", /downMs must be a non-negative integer/],
    ["a field of another kind", '"kind":"crash"', '"kind":"crash","oneWay":true', /has no field oneWay/],
    ["a negative time", /"atMs":/, '"atMs":-', /atMs must be a non-negative integer/],
    ["no members", '"voters": 3', '"voters": 0', /1 to 9 members/],
    ["another number of clocks", '"clockRates": [', '"clockRates": [ 1, ', /a clock rate for each member/],
    ["another number of versions", '"versions": [', '"versions": [ "3.5.0", ', /a version for each member/],
    ["no clients", /"clients": \d+/, '"clients": 0', /must have a client/],
  ] as const) {
    it(`rejects a plan with ${what}`, () => {
      const changed = text.replace(from, to);
      assert.notEqual(changed, text);
      assert.throws(() => parsePlan(changed), { code: "PLAN", message });
    });
  }

  it("writes one fault per line, so that one can be deleted", () => {
    const lines = text.split("\n");
    const at = lines.findIndex((line) => line.includes('"kind":"crash"') && line.endsWith(","));
    const plan = parsePlan(lines.filter((_, i) => i !== at).join("\n"));
    assert.equal(plan.faults.length, parsePlan(text).faults.length - 1);
  });

  it("reads a hint, and refuses one that is misspelt", () => {
    assert.deepEqual(parseHint('{"favour":["crash"],"voters":3,"workload":{"keys":2}}'), {
      favour: ["crash"],
      voters: 3,
      workload: { keys: 2 },
    });
    assert.deepEqual(parseHint('{"workload":{"maxOperations":null}}'), { workload: { maxOperations: Infinity } });
    for (const bad of ['{"favor":["crash"]}', '{"favour":["crush"]}', '{"member":{"ticks":1}}', "[]", "7", "x", "null"])
      assert.throws(() => parseHint(bad), { code: "PLAN" }, bad);
  });
});
