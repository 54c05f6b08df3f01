import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, StatusCode } from "@quorate/base";
import {
  KVService,
  AuthService as Methods,
  newAuthDisableRequest,
  newAuthEnableRequest,
  newAuthenticateRequest,
  newAuthRoleAddRequest,
  newAuthRoleGetRequest,
  newAuthRoleListRequest,
  newAuthStatusRequest,
  newAuthUserAddRequest,
  newAuthUserChangePasswordRequest,
  newAuthUserGetRequest,
  newAuthUserGrantRoleRequest,
  newAuthUserListRequest,
  newPutRequest,
  newUserAddOptions,
} from "@quorate/proto";
import { NO_CREDENTIALS } from "../call/call.ts";
import { KvService } from "../kv/kv-service.ts";
import { labPasswords } from "../testing/lab-passwords.ts";
import { ServiceLab } from "../testing/service-lab.ts";
import { SingleMember } from "../testing/single-member.ts";
import { AuthService } from "./auth-service.ts";

const { InvalidArgument, FailedPrecondition, Unknown, Unauthenticated } = StatusCode;
const TOO_LONG = `${Unknown} bcrypt: password length exceeds 72 bytes`;
const FAILED = `${InvalidArgument} etcdserver: authentication failed, invalid user ID or password`;

function start(t, deps = {}) {
  const server = new SingleMember();
  const auth = new AuthService(server, { passwords: labPasswords, newSecret: () => "letters", ...deps });
  const lab = new ServiceLab(t, server, [auth, new KvService(server)]);
  const addUser = (init) => lab.ok(Methods.userAdd, newAuthUserAddRequest(init));
  const as = (token) => ({ credentials: { ...NO_CREDENTIALS, token } });
  const enable = async () => {
    await addUser({ name: "root", password: "secret" });
    await lab.ok(Methods.userGrantRole, newAuthUserGrantRoleRequest({ user: "root", role: "root" }));
    await lab.ok(Methods.authEnable, newAuthEnableRequest());
  };
  const logIn = (name, password) => lab.ok(Methods.authenticate, newAuthenticateRequest({ name, password }));
  return { server, lab, addUser, as, enable, logIn };
}

describe("api/auth-service", () => {
  it("tells a client that logs in that auth is not enabled", async (t) => {
    const { lab } = start(t);
    const credentials = newAuthenticateRequest({ name: "root", password: "secret" });
    assert.equal(
      await lab.failure(Methods.authenticate, credentials),
      `${FailedPrecondition} etcdserver: authentication is not enabled`,
    );
    const { enabled, authRevision } = await lab.ok(Methods.authStatus, newAuthStatusRequest());
    assert.deepEqual({ enabled, authRevision }, { enabled: false, authRevision: 1 });
    const { header } = await lab.ok(Methods.authDisable, newAuthDisableRequest());
    assert.equal(header?.revision, 1);
  });

  it("writes no password into the log", async (t) => {
    const { server, addUser } = start(t);
    const bodies = [];
    const { propose } = server;
    server.propose = (caller, body, settle) => {
      bodies.push(JSON.stringify(body, (_key, value) => (typeof value === "bigint" ? String(value) : value)));
      propose.call(server, caller, body, settle);
    };
    await addUser({ name: "a", password: "canary" });
    assert.equal(bodies.length, 1);
    assert.doesNotMatch(bodies[0], /canary/);
    assert.match(bodies[0], new RegExp(Buffer.from("hash of canary").toString("base64").replace(/=+$/, "")));
  });

  it("accepts the passwords that bcrypt accepts", async (t) => {
    const { lab, addUser } = start(t);
    const add = (init) => lab.failure(Methods.userAdd, newAuthUserAddRequest(init));
    assert.equal(await add({ password: "b" }), `${InvalidArgument} etcdserver: user name is empty`);
    assert.equal(await add({ name: "a", password: "\u00e9".repeat(37) }), TOO_LONG);
    await addUser({ name: "a", password: "\u00e9".repeat(36) });
    await addUser({ name: "b", password: "x".repeat(73), options: newUserAddOptions({ noPassword: true }) });
    const change = newAuthUserChangePasswordRequest({ name: "a", password: "x".repeat(73) });
    assert.equal(await lab.failure(Methods.userChangePassword, change), TOO_LONG);
  });

  it("refuses a password for a user who was added without one", async (t) => {
    const { lab, addUser } = start(t);
    await addUser({ name: "a", options: newUserAddOptions({ noPassword: true }) });
    for (const given of [{ password: "new" }, { hashedPassword: "aGFzaA==" }]) {
      const change = newAuthUserChangePasswordRequest({ name: "a", ...given });
      assert.match(await lab.failure(Methods.userChangePassword, change), /was added without a password/);
    }
  });

  it("finds no user by an invalid name", async (t) => {
    const { lab, addUser } = start(t);
    const long = "x".repeat(100_000);
    const tooLong = `${InvalidArgument} quorate: the name of a user or role has at most 1978 bytes`;
    for (const name of ["", long]) {
      const [noUser, noRole] = ["user", "role"].map(
        (what) => `${FailedPrecondition} etcdserver: ${what} name not found`,
      );
      assert.equal(await lab.failure(Methods.userGet, newAuthUserGetRequest({ name })), noUser);
      assert.equal(await lab.failure(Methods.roleGet, newAuthRoleGetRequest({ role: name })), noRole);
    }
    assert.equal(await lab.failure(Methods.userAdd, newAuthUserAddRequest({ name: long })), tooLong);
    assert.equal(await lab.failure(Methods.roleAdd, newAuthRoleAddRequest({ name: long })), tooLong);
    await addUser({ name: "\u00e9".repeat(989) });
  });

  it("logs in with the right password, and gives one error for all other attempts", async (t) => {
    const { lab, addUser, enable, logIn, as } = start(t);
    await enable();
    const { token } = await logIn("root", "secret");
    assert.match(token, /^letters\.\d+$/);
    for (const [name, password] of [
      ["root", "Secret"],
      ["root", ""],
      ["nobody", "secret"],
    ])
      assert.equal(await lab.failure(Methods.authenticate, newAuthenticateRequest({ name, password })), FAILED);
    const put = newPutRequest({ key: ascii("k") });
    assert.equal((await lab.call(KVService.put, put, as(token))).status.message, "");
    const { status } = await lab.call(KVService.put, put, as("letters.1"));
    assert.deepEqual(status, { code: Unauthenticated, message: "etcdserver: invalid auth token" });
    await assert.rejects(addUser({ name: "a" }), /user name is empty/);
  });

  for (const [what, change, expected] of [
    ["the password changed", (auth) => auth.saveUser({ ...auth.user("root"), password: ascii("other") }), [2, FAILED]],
    ["only a role was added", (auth) => auth.saveRole({ name: ascii("r"), keyPermission: [] }), [1, "0 "]],
  ]) {
    it(`checks a password ${expected[0]} times where ${what} during the check`, async (t) => {
      let checks = 0;
      const verify = (password, hash, done) => {
        if (++checks === 1) change(server.machine.parts.auth);
        return labPasswords.verify(password, hash, done);
      };
      const { server, lab, enable } = start(t, { passwords: { ...labPasswords, verify } });
      await enable();
      const request = newAuthenticateRequest({ name: "root", password: "secret" });
      const outcome = await lab.failure(Methods.authenticate, request);
      assert.deepEqual([checks, outcome], expected);
    });
  }

  it("shows users their own roles, and root everybody's", async (t) => {
    const { lab, addUser, enable, logIn, as } = start(t);
    await addUser({ name: "a", password: "a" });
    await lab.ok(Methods.roleAdd, newAuthRoleAddRequest({ name: "r" }));
    await lab.ok(Methods.roleAdd, newAuthRoleAddRequest({ name: "root" }));
    await lab.ok(Methods.userGrantRole, newAuthUserGrantRoleRequest({ user: "a", role: "r" }));
    await enable();
    const [own, root] = [await logIn("a", "a"), await logIn("root", "secret")].map(({ token }) => as(token));
    const get = (name, who) => lab.call(Methods.userGet, newAuthUserGetRequest({ name }), who);
    assert.deepEqual((await get("a", own)).response?.roles, ["r"]);
    assert.equal((await get("root", own)).status.message, "etcdserver: permission denied");
    assert.deepEqual((await get("root", root)).response?.roles, ["root"]);
    assert.equal((await get("nobody", root)).status.message, "etcdserver: user name not found");
    const role = (name, who) => lab.call(Methods.roleGet, newAuthRoleGetRequest({ role: name }), who);
    assert.deepEqual((await role("r", own)).response?.perm, []);
    assert.equal((await role("root", own)).status.message, "etcdserver: permission denied");
    assert.deepEqual((await role("root", root)).response?.perm, []);
    const { response: users } = await lab.call(Methods.userList, newAuthUserListRequest(), root);
    const { response: roles } = await lab.call(Methods.roleList, newAuthRoleListRequest(), root);
    assert.deepEqual(
      [users?.users, roles?.roles],
      [
        ["a", "root"],
        ["r", "root"],
      ],
    );
  });
});
