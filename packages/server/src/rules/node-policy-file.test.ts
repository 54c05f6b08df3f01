import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { examplesRunBy } from "@quorate/testkit";
import { parseRuleFile } from "./node-rule-file.ts";
import { POLICY_FORMAT, readPolicy } from "./policy-file.ts";

const POLICY = `# Reads of secrets.
rules:
  - action: record
    method: [Range, Watch.*]
    prefix: /caf\u00e9/
  - action: drop
    user: 007
`;

function parse(text: string | Buffer) {
  const parsed = parseRuleFile(Buffer.from(text), "p.yaml", readPolicy);
  return "problem" in parsed ? parsed : { value: parsed.value.rules };
}

describe("server/rules/policy-file", () => {
  it("reads a policy as editors save it", () => {
    const none = { users: undefined, methods: undefined, outcomes: undefined, prefixes: undefined };
    const prefixes = [{ from: "/caf\xc3\xa9/", to: "/caf\xc3\xa90", single: false }];
    const value = [
      { ...none, action: "record", methods: new Set(["KV.Range", "Watch.Watch"]), prefixes },
      { ...none, action: "drop", users: new Set(["007"]) },
    ];
    const windows = `\ufeff${POLICY.replaceAll("\n", "\r\n")}`;
    for (const saved of [POLICY, POLICY.trimEnd(), `---\n${POLICY}`, windows]) {
      assert.deepEqual(parse(saved), { value });
    }
    for (const empty of ["", "\ufeff", "# Nothing yet.\r\n", "---\n", "rules:\n#  - action: drop\n"]) {
      assert.deepEqual(parse(empty), { value: [] });
    }
  });

  it("reads methods as people write them", () => {
    for (const form of ["Methods: range, watch.*", "method: [/etcdserverpb.KV/Range, Watch/Watch]"])
      assert.deepEqual(parse(POLICY.replace("method: [Range, Watch.*]", form)), parse(POLICY), form);
  });

  it("distrusts a half-written policy, but not one that only records more", () => {
    const rulesOf = (text: string) => {
      const parsed = parse(text);
      return "value" in parsed ? parsed.value : assert.fail(parsed.problem);
    };
    const mayWeaken = (text: string): boolean => POLICY_FORMAT.mayWeaken(rulesOf(POLICY), rulesOf(text));
    for (const end of ["rules", "    prefix", "    user", "07"])
      assert.ok(mayWeaken(POLICY.slice(0, POLICY.indexOf(end))), end);
    assert.ok(mayWeaken(`${POLICY}  - action: drop`));
    assert.ok(!mayWeaken(POLICY.replace("rules:", "rules:\n  - {action: record, user: a}")));
  });

  it("reads the manual's example", () => {
    const [example] = examplesRunBy("packages/server/src/rules/node-policy-file.test.ts");
    const parsed = parse(example?.text ?? "");
    assert.deepEqual("value" in parsed ? parsed.value.map(({ action }) => action) : parsed, [
      "record",
      "record",
      "drop",
    ]);
  });

  it("names the line of each mistake", () => {
    for (const [from, to, expected] of [
      ["Range", "Rnage", /^p\.yaml:4:\d+: unknown method "Rnage"/],
      ["prefix:", "prefx:", /^p\.yaml:5:\d+: unknown key "prefx"/],
      ["drop", "ignore", /^p\.yaml:6:\d+: action must be record or drop/],
      ["- action: drop", "- outcome: ok", /^p\.yaml:6:\d+: a rule needs an action/],
      [" 007", "", /^p\.yaml:7:\d+: user has no value/],
      ["007", "[]", /^p\.yaml:7:\d+: user is an empty list/],
      ["007", "a\n    user: b", /^p\.yaml:8:\d+: .*duplicate key user/],
      ["    user", "\tuser", /^p\.yaml:7:\d+: invalid YAML/],
    ] as const) {
      const parsed = parse(POLICY.replace(from, to));
      assert.match("problem" in parsed ? parsed.problem : "", expected);
    }
  });
});
