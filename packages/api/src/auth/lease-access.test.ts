/** Using a lease needs access to all of its keys, and checking that must not cost a step for each key. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { checkMayRead, checkMaySeeLease, checkMayUseLease, checkMayWrite } from "@quorate/machine";
import { singleKeyRange } from "@quorate/mvcc";
import { KVService, LeaseService, newPutRequest, PermissionType } from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import { faultOf } from "../call/checks.ts";
import { UsersLab } from "../testing/users-lab.ts";

const KEYS = ["\0", "a", "a\0", "a\0\0", "ab", "b", "c", "\xff", "\xff\xff"];
const LEASES = [-1n, 1n, 2n];

async function start(t, permissions) {
  const lab = new UsersLab(t);
  await lab.addRole("role", permissions);
  await lab.addUser("alice", "role");
  for (const ID of LEASES) await lab.ok(LeaseService.leaseGrant, { ID, TTL: 100 });
  await lab.enable();
  const { auth, lessor: leases } = lab.server.machine.parts;
  return { lab, auth, leases };
}

describe("api/lease-access", () => {
  it("decides as a check of every key does", (t) =>
    withSeedAsync("lease-access", async ({ prng }) => {
      const drawPermission = () => {
        const at = prng.below(KEYS.length);
        return { permType: prng.below(3), key: KEYS[at], rangeEnd: prng.pick(["", "\0", ...KEYS.slice(at + 1)]) };
      };
      for (let round = 0; round < 40; round++) {
        const state = await start(t, Array.from({ length: prng.below(7) }, drawPermission));
        for (let step = 0; step < 200; step++) {
          const id = prng.pick(LEASES);
          state.leases.setLease(prng.pick(KEYS), prng.pick([0n, ...LEASES]));
          const alice = { user: "alice", authRevision: state.auth.revision };
          const caller = { ...alice, ...prng.pick([{}, {}, {}, { user: "bob" }, { authRevision: prng.below(2) }]) };
          for (const [ofLease, ofKey] of [
            [checkMayUseLease, checkMayWrite],
            [checkMaySeeLease, checkMayRead],
          ]) {
            const expected = faultOf(() => {
              for (const key of state.leases.attachedTo(id)) ofKey(state, caller, singleKeyRange(key));
            });
            assert.equal(
              faultOf(() => ofLease(state, caller, id)),
              expected,
            );
          }
        }
      }
    }));

  it("makes as many checks for a lease with 1,000 keys as for one with two", async (t) => {
    const permType = PermissionType.READWRITE;
    const { lab, auth, leases } = await start(t, [
      { permType, key: "a", rangeEnd: "b" },
      { permType, key: "c", rangeEnd: "d" },
    ]);
    for (let i = 0; i < 1_002; i++) leases.setLease(`${"ac"[i % 2]}${i}`, i < 2 ? 1n : 2n);
    const alice = { credentials: await lab.logIn("alice") };
    const keys = Object.getPrototypeOf(leases.attachedTo(1n));
    const mocks = [t.mock.method(keys, "firstFrom"), t.mock.method(auth.accessOf("alice").writes, "covers")];
    const checksOf = async (lease: bigint): Promise<number> => {
      for (const { mock } of mocks) mock.resetCalls();
      const { status } = await lab.call(KVService.put, newPutRequest({ key: bytesFromLatin1("a"), lease }), alice);
      assert.equal(status.message, "");
      return mocks.reduce((sum, { mock }) => sum + mock.callCount(), 0);
    };
    assert.equal(await checksOf(2n), await checksOf(1n));
  });
});
