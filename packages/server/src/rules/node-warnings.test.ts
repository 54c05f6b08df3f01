import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import { encodeUtf8, newPutRequest, newRole, newUser } from "@quorate/proto";
import { readLimits } from "./limits-file.ts";
import { parseRuleFile } from "./node-rule-file.ts";
import { readPolicy } from "./policy-file.ts";
import type { RuleReader } from "./rule-set.ts";
import { type ClusterFacts, warningsOf } from "./warnings.ts";

function newCluster(): ClusterFacts {
  const { auth, store } = openMachine(new MemoryBackend()).parts;
  auth.saveUser(newUser({ name: encodeUtf8("ann") }));
  auth.saveRole(newRole({ name: encodeUtf8("devs") }));
  auth.enable();
  const txn = store.write();
  for (const key of ["/team-a/x", "/team-ab/x"]) txn.put(newPutRequest({ key: encodeUtf8(key) }));
  txn.end();
  return { auth, store, takesCommonNames: false };
}

function check<Rule>(text: string, read: RuleReader<Rule>, facts = newCluster()) {
  const parsed = parseRuleFile(Buffer.from(text), "f", read);
  const loaded = "value" in parsed ? parsed.value : assert.fail(parsed.problem);
  return { rules: loaded.rules, warnings: warningsOf({ file: "f", loaded }, facts).join("\n") };
}

const ofLimit = (line: string, facts?: ClusterFacts): string =>
  check(`- name: a\n  ${line}\n  calls-per-second: 1`, readLimits, facts).warnings;
const ofPolicy = (line: string): string => check(`- action: record\n  ${line}`, readPolicy).warnings;

describe("server/rules/warnings", () => {
  it("warns of users and prefixes in both files", () => {
    for (const [line, cause] of [
      ["prefix: /team-a/*", "no wildcards"],
      ['user: "*"', "no wildcards"],
      ["prefix: /$TEAM/", "template variable"],
      ["user: <no value>", "template variable"],
      ["prefix: /teams//", "two slashes"],
      ["prefix: |\n    /team-a/", "a line break"],
      ["prefix: \u201c/team-a/\u201d", "quotation marks"],
      ["prefix: [/a/ /b/]", "is one value"],
      ["user: ann,bob", "is one value"],
      ['prefix: "\\xff"', "single quotes"],
      ["prefix: team-a/", 'but "/team-a/" has'],
      ["prefix: /team-a", "also matches"],
      ['user: ""', "without a name"],
      ["user: CN=ann", "common name"],
      ["user: Ann", "does not exist"],
      ["user: devs", "name of a role"],
    ] as const)
      for (const warnings of [ofLimit(line), ofPolicy(line)]) assert.match(warnings, new RegExp(`^f:2: .*${cause}.*$`));
  });

  it("warns of a user if no caller has a name", () => {
    const facts = newCluster();
    facts.auth.disable();
    assert.match(ofLimit("user: ann", facts), /matches nobody/);
    assert.equal(ofLimit("user: bob", { ...facts, takesCommonNames: true }), "");
  });

  it("warns of surprising addresses and amounts", () => {
    assert.match(ofLimit("address: 10.1.0.0"), /is one host/);
    assert.match(ofLimit("address: 10.1.2.3/16"), /whole network/);
    assert.match(ofLimit("bytes-per-second: 10.000"), /is read as 10$/);
    assert.match(ofLimit("bytes-per-second:"), /is ignored/);
    assert.match(ofLimit('prefix: ""'), /matches all keys/);
    assert.match(ofLimit("prefix: x\n  max-keys: 0"), /allows no new key/);
  });

  it("warns of audit rules that decide nothing, or drop everything", () => {
    assert.match(
      ofPolicy("prefix: /a/\n- {action: drop, method: Put, prefix: /a/b/}"),
      /^f:3: rule 2 is hidden by rule 1/,
    );
    assert.match(ofPolicy("prefix: /a/\n  method: Auth.*"), /have no keys/);
    assert.match(ofPolicy('user: ann\n- {action: drop, prefix: ""}'), /all keys/);
  });

  it("is silent about sound rules", () => {
    assert.equal(ofLimit(String.raw`prefix: [/team-a/, /team-ab, /team-, /new/, /, '\xff', "\\xff", "s3://b"]`), "");
    assert.equal(ofLimit('user: ann\n  address: [10.1.0.0/16, 10.1.2.3, 10.1.2.3/32, "::/0"]'), "");
    assert.equal(ofLimit('prefix: ""\n  max-keys: 5'), "");
    assert.equal(ofPolicy("prefix: /a/b/\n- {action: drop, prefix: /a/}"), "");
  });

  it("bounds the warnings of a file", () => {
    assert.equal(ofLimit(`user: [${Array.from({ length: 50 }, (_, i) => i)}]`).split("\n").length, 21);
  });

  it("reads the files of release 0.2.0 without a warning", () => {
    const released = (name: string): string =>
      readFileSync(new URL(`../../../../testdata/released/${name}-44280a5.yaml`, import.meta.url), "utf8");
    const [limits, policy] = [check(released("limits"), readLimits), check(released("audit-policy"), readPolicy)];
    const bytes = limits.rules.map(({ rate, quota }) => (rate?.bytesPerSecond ?? quota!.maxBytes) / 2 ** 20);
    assert.deepEqual(bytes, [Number.POSITIVE_INFINITY, 5, 200, 1, 500]);
    assert.equal(policy.rules.map(({ action }) => action).join(), "record,record,drop");
    assert.equal(limits.warnings + policy.warnings, "");
  });
});
