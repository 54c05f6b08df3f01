import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, MemoryBackend } from "@quorate/base";
import { keyRange } from "@quorate/mvcc";
import { newPermission, newRole, newUser, PermissionType } from "@quorate/proto";
import { rowsOf } from "@quorate/testkit";
import { openMachine } from "../open-machine.ts";
import { encode, OPTIONS } from "../testing/requests.ts";

const DELETE_ROLE = { index: 1, data: encode({ kind: "authRoleDelete", value: { role: "r" } }) };

/** A machine with the role "r", and users named "u0", "u1" and so on. */
function machineWith(users: number, rolesOf: (i: number) => string[]) {
  const backend = new MemoryBackend();
  const machine = openMachine(backend);
  const { auth } = machine.parts;
  auth.saveRole(newRole({ name: ascii("r") }));
  for (let i = 0; i < users; i++) auth.saveUser(newUser({ name: ascii(`u${i}`), roles: rolesOf(i) }));
  return { backend, machine, auth };
}

function roleOf(name: string, keys: readonly string[]) {
  const permType = PermissionType.READWRITE;
  return newRole({ name: ascii(name), keyPermission: keys.map((key) => newPermission({ permType, key: ascii(key) })) });
}

describe("machine/auth with many users", () => {
  it("deletes a role of more users than fit on the stack", () => {
    const { machine, auth } = machineWith(130_000, () => ["r"]);
    assert.equal(machine.apply(DELETE_ROLE, OPTIONS).outcome.kind, "done");
    assert.deepEqual(auth.user("u99999").roles, []);
  });

  it("deletes a role in slices, and shows nothing of that before the end", (t) => {
    const rolesOf = (i: number) => (i % 3 === 2 ? ["s"] : ["q", "r", "s"]);
    const whole = machineWith(300, rolesOf);
    const { backend, machine, auth } = machineWith(300, rolesOf);
    const seen = () => [auth.revision, auth.role("r"), ["u0", "u2", "u99"].map((name) => auth.user(name))];
    const before = structuredClone(seen());
    const { mock: puts } = t.mock.method(backend, "put");
    while (machine.applyWithin(DELETE_ROLE, OPTIONS, { left: 1_000 }) === undefined) {
      assert.deepEqual(seen(), before);
      assert.ok(puts.callCount() <= 20, `${puts.callCount()} rows were written in one slice`);
      puts.resetCalls();
    }
    assert.ok(puts.callCount() <= 20, `${puts.callCount()} rows were written in the last slice`);
    whole.machine.apply(DELETE_ROLE, OPTIONS);
    assert.deepEqual(rowsOf(backend), rowsOf(whole.backend));
    assert.deepEqual([auth.revision, auth.role("r"), auth.user("u0").roles], [before[0] + 1, undefined, ["q", "s"]]);
  });

  it("reads a role's permissions once for all of its users, until the role changes", (t) => {
    const { auth } = machineWith(50, (i) => [`own${i}`, "r"]);
    const shared = Array.from({ length: 100 }, (_, i) => `shared/${i}`);
    const mayRead = (i: number, key: string) => auth.accessOf(`u${i}`).reads.covers(keyRange(ascii(key)));
    auth.saveRole(roleOf("r", shared));
    for (let i = 0; i < 50; i++) auth.saveRole(roleOf(`own${i}`, [`own/${i}`]));
    const { mock: reads } = t.mock.method(auth, "role");
    for (let i = 0; i < 50; i++)
      assert.deepEqual(
        ["shared/7", `own/${i}`, `own/${i + 1}`].map((key) => mayRead(i, key)),
        [true, true, false],
      );
    assert.equal(reads.calls.filter((call) => call.arguments[0] === "r").length, 1);
    auth.saveRole(roleOf("r", ["other"]));
    assert.deepEqual([mayRead(0, "shared/7"), mayRead(0, "other")], [false, true]);
  });
});
