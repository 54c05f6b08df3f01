import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { discoveryStateOf, registrationOf } from "./registry.ts";

const own = registrationOf("t", 0xabn, "m1", ["http://a:1", "http://a:2"]);

/** Takes members in the order of registration, and lists them by key as a range does. */
function registry(size, ...members) {
  const rows = members.map((member, i) => ({ ...member, createRevision: i + 2 }));
  return { size, members: rows.sort((a, b) => (a.key < b.key ? -1 : 1)) };
}

function member(id, name) {
  return registrationOf("t", id, name, [`http://${name}:1`]);
}

describe("server/start/discovery/registry", () => {
  it("registers under etcd's key, with etcd's text", () => {
    assert.deepEqual(own, { key: "/_etcd/registry/t/members/ab", text: "m1=http://a:1,m1=http://a:2" });
  });

  it("distinguishes an open, a waiting and a complete cluster", () => {
    assert.deepEqual(discoveryStateOf(registry("2"), own), { kind: "open" });
    assert.deepEqual(discoveryStateOf(registry("2", own), own), { kind: "waiting", size: 2, found: 1 });
    const cluster = `m2=http://m2:1,${own.text}`;
    assert.deepEqual(discoveryStateOf(registry("2", member(0xffn, "m2"), own), own), { kind: "complete", cluster });
  });

  it("accepts the earliest registrations", () => {
    const found = registry("2", member(3n, "m3"), own, member(1n, "m2"));
    assert.equal(discoveryStateOf(found, own).cluster, `m3=http://m3:1,${own.text}`);
    assert.throws(() => discoveryStateOf(found, member(1n, "m2")), /^StartError: .*\(discovery: cluster is full\)$/);
  });

  for (const [what, found, message] of [
    ["a size that is missing", registry(undefined), "discovery: size key not found"],
    ["a size of 0", registry("0"), "discovery: size key is bad"],
    ["a size that is no number", registry("three"), "discovery: size key is bad"],
    ["a full cluster", registry("1", member(2n, "m2")), "discovery: cluster is full"],
    [
      "its own id in the hands of another",
      registry("3", { ...own, text: "m7=http://a:1" }),
      `discovery: found duplicate id: m7=http://a:1 is registered with the URLs of ${own.text}`,
    ],
    [
      "two members of one name",
      registry("2", own, member(2n, "m1")),
      `discovery: found duplicate name: ${own.text} and m1=http://m1:1`,
    ],
  ]) {
    it(`refuses ${what}`, () => {
      assert.throws(() => discoveryStateOf(found, own), {
        code: "BadCluster",
        message: `failed to join discovery cluster (${message})`,
      });
    });
  }
});
