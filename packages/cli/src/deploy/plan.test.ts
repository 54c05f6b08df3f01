import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { checkPlan, membersLackingAddresses, parseAddress, parseMembers, parseName, parsePlan } from "./plan.ts";

const FORMAT_1 = `{"format":1,"members":[{"name":"m1","addresses":["10.0.0.1"],"isReplica":false}],
  "admin":"10.0.0.9","ports":{"client":2379,"peer":2380,"metrics":2381}}`;

describe("cli/deploy/plan", () => {
  it("reads members with any kind of address, separated by spaces or commas", () => {
    const members = parseMembers(["a=10.0.0.1,DB.example.com.,b=[FD00:0::2],", "c=fd00::3"]);
    assert.deepEqual(
      members.map(({ name, addresses }) => [name, ...addresses].join(" ")),
      ["a 10.0.0.1 db.example.com", "b fd00::2", "c fd00::3"],
    );
  });

  it("refuses text that a file or a shell would interpret", () => {
    for (const text of [
      "",
      "..",
      "a/b",
      "a b",
      "a\nB=1",
      "a\n",
      "$(id)",
      "%h",
      'a"',
      "-a",
      "a#",
      "é",
      "a".repeat(65),
    ]) {
      assert.throws(() => parseName(text), /not a valid name/, text);
      assert.throws(() => parseAddress(text), /not an IP address/, text);
    }
    for (const text of ["10.0.0.256", "10.1", "010.0.0.1", "10.0.0.1:2380", "https://a", "fe80::1%eth0", "::1]:1/["])
      assert.throws(() => parseAddress(text), /not an IP address/, text);
    for (const text of ["0.0.0.0", "::"]) assert.throws(() => parseAddress(text), /cannot connect/);
  });

  it("refuses the names of privileged users", () => {
    for (const name of ["root", "Root", "quorate-member", "backup"]) assert.throws(() => parseName(name), /reserved/);
  });

  it("names the members that peers would refuse, if IPv4 and IPv6 are mixed", () => {
    const lacking = (text) => membersLackingAddresses({ members: parseMembers([text]) }).map(({ name }) => name);
    assert.deepEqual(lacking("a=10.0.0.1,b=fd00::2,10.0.0.2,c=host"), ["a"]);
    assert.deepEqual(lacking("a=10.0.0.1,b=10.0.0.2,fd00::2,c=host"), []);
  });

  it("opens format 1, and checks an edited file", () => {
    const plan = parsePlan(FORMAT_1, "file");
    assert.deepEqual(plan.members, parseMembers(["m1=10.0.0.1"]));
    assert.throws(() => parsePlan(FORMAT_1.replace("m1", "../m1"), "file"), /cannot use file: .*not a valid name/);
    assert.throws(() => parsePlan(FORMAT_1.replace(":1,", ":2,"), "file"), /its format is 2/);
    assert.throws(() => checkPlan({ ...plan, members: parseMembers(["a=x,A=y"]) }), /have the name a/);
    assert.throws(() => checkPlan({ ...plan, members: parseMembers(["a=::1,b=0::1"]) }), /have the address ::1/);
  });
});
