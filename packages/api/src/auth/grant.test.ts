import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { bytesFromLatin1 as bytes, equalBytes } from "@quorate/base";
import { AuthService, KVService, newPutRequest, newRangeRequest, PermissionType } from "@quorate/proto";
import { UsersLab } from "../testing/users-lab.ts";

const { READ, WRITE, READWRITE } = PermissionType;
const TYPES = [READ, WRITE, READWRITE];
const KEY = { key: bytes("a"), rangeEnd: bytes("") };
const PREFIX = { key: bytes("a"), rangeEnd: bytes("b") };

/** The role `r` may read the key `a`, which comes before its permissions for the prefix `a`. */
async function start(t: TestContext) {
  const lab = new UsersLab(t);
  const { server } = lab;
  await lab.addRole("r", [{ permType: READ, key: "a" }]);
  const requestOf = (permType: PermissionType) => ({ name: "r", perm: { ...PREFIX, permType } });
  const grant = (type: PermissionType) => lab.ok(AuthService.roleGrantPermission, requestOf(type));
  const grantOnEtcd = (type: PermissionType) => server.ask({ kind: "authRoleGrantPermission", value: requestOf(type) });
  const access = (): PermissionType | undefined => {
    const all = server.machine.parts.auth.role("r")!.keyPermission;
    const types = all.filter(({ rangeEnd }) => equalBytes(rangeEnd, PREFIX.rangeEnd)).map(({ permType }) => permType);
    return new Set(types).size > 1 ? READWRITE : types[0];
  };
  return { lab, server, grant, grantOnEtcd, access };
}

describe("api/auth/grant", () => {
  it("takes write access away from a prefix that starts at a granted key", async (t) => {
    const { lab, grant } = await start(t);
    await grant(READWRITE);
    await grant(READ);
    await lab.addUser("ann", "r");
    await lab.enable();
    const ann = { credentials: await lab.logIn("ann") };
    assert.match(await lab.failure(KVService.put, newPutRequest({ key: bytes("ab") }), ann), /permission denied/);
    assert.equal(await lab.failure(KVService.range, newRangeRequest({ key: bytes("ab") }), ann), "0 ");
  });

  for (const situation of ["the role has duplicates", "the duplicates come first", "the member lags", "grants race"]) {
    it(`gives exactly the granted access when ${situation}`, async (t) => {
      for (const [a, b, last] of TYPES.flatMap((a) => TYPES.flatMap((b) => TYPES.map((c) => [a, b, c] as const)))) {
        const { lab, server, grant, grantOnEtcd, access } = await start(t);
        server.isHeld = !situation.includes("duplicates");
        const earlier = Promise.all([a, b].map(situation === "grants race" ? grant : grantOnEtcd));
        if (!server.isHeld) await earlier;
        if (situation === "the duplicates come first")
          await lab.ok(AuthService.roleRevokePermission, { role: "r", ...KEY });
        const granted = grant(last);
        await lab.ok(KVService.range, newRangeRequest({ key: KEY.key, serializable: true }));
        server.release();
        await Promise.all([earlier, granted]);
        const allowed = situation === "grants race" ? [a, b, last] : [last];
        assert.ok(allowed.includes(access()!), `${[a, b, last]} gave ${access()}`);
      }
    });
  }

  it("revokes nothing for a grant that repeats or widens, or whose start key has one range", async (t) => {
    const { lab, server, grant } = await start(t);
    await lab.ok(AuthService.roleGrantPermission, { name: "r", perm: { ...KEY, permType: WRITE } });
    for (const type of [READ, READ, READWRITE]) await grant(type);
    assert.ok(!server.proposed.includes("authRoleRevokePermission"));
  });

  it("succeeds if the range was revoked meanwhile", async (t) => {
    const { server, grant, access } = await start(t);
    await grant(READWRITE);
    const revoked = server.ask({ kind: "authRoleRevokePermission", value: { role: "r", ...PREFIX } });
    await Promise.all([revoked, grant(READ)]);
    assert.equal(access(), READ);
  });

  it("says when it was applied only in part, and succeeds when it is repeated", async (t) => {
    const { server, grant, grantOnEtcd, access } = await start(t);
    server.isHeld = true;
    void grantOnEtcd(READWRITE);
    const granted = grant(READ);
    server.release();
    server.failure = "TooManyRequests";
    await assert.rejects(granted, /grant it again/);
    await assert.rejects(grant(READ), /too many requests/);
    server.failure = undefined;
    await grant(READ);
    assert.equal(access(), READ);
  });
});
