import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, MemoryBackend } from "@quorate/base";
import * as proto from "@quorate/proto";
import { openMachine } from "../open-machine.ts";
import { OPTIONS } from "../testing/requests.ts";
import { SimpleTokens } from "./simple-tokens.ts";

const HASH = Buffer.from("a hash").toString("base64");
const ROOT = { username: "root" };
const { READ, WRITE, READWRITE } = proto.PermissionType;

/** A machine whose entries are proposed as some user; by default anonymously. */
function newLab(backend = new MemoryBackend()) {
  const machine = openMachine(backend, { tokens: new SimpleTokens(300_000) });
  const { auth } = machine.parts;
  const apply = (body, who = {}) => {
    const authRevision = who.username === undefined ? 0 : auth.revision;
    const header = proto.newRequestHeader({ ID: 5n, authRevision, ...who });
    const data = proto.encodeInternalRaftRequest(proto.newInternalRaftRequest({ header, body }));
    const { outcome } = machine.apply({ index: machine.appliedIndex + 1, data }, OPTIONS);
    return outcome.kind === "failed" ? outcome.code : outcome;
  };
  const done = (body, who) => assert.equal(apply(body, who).kind, "done");
  const addUser = (name, init = {}) =>
    apply({ kind: "authUserAdd", value: proto.newAuthUserAddRequest({ name, hashedPassword: HASH, ...init }) });
  const addRole = (name) => apply({ kind: "authRoleAdd", value: proto.newAuthRoleAddRequest({ name }) });
  const grantRole = (user, role, who) =>
    apply({ kind: "authUserGrantRole", value: proto.newAuthUserGrantRoleRequest({ user, role }) }, who);
  const grant = (name, permType, key, rangeEnd = "") => {
    const perm = proto.newPermission({ permType, key: ascii(key), rangeEnd: ascii(rangeEnd) });
    return apply({
      kind: "authRoleGrantPermission",
      value: proto.newAuthRoleGrantPermissionRequest({ name, perm }),
    });
  };
  const enable = () => apply({ kind: "authEnable", value: proto.newAuthEnableRequest() });
  return { backend, machine, auth, apply, done, addUser, addRole, grantRole, grant, enable };
}

describe("machine/auth/auth-changes", () => {
  it("counts each change of users and roles once, and nothing else", () => {
    const { auth, addUser, addRole, grantRole, grant, enable, apply } = newLab();
    const steps = [
      [() => addUser("root"), 2],
      [() => addUser("root"), 2],
      [() => grantRole("root", "root"), 3],
      [() => grantRole("root", "root"), 3],
      [() => addRole("r"), 4],
      [() => grant("r", READ, "a", "c"), 5],
      [() => grant("r", WRITE, "a", "c"), 6],
      [() => enable(), 6],
      [() => enable(), 6],
      [() => apply({ kind: "authDisable", value: proto.newAuthDisableRequest() }, ROOT), 7],
      [() => apply({ kind: "authDisable", value: proto.newAuthDisableRequest() }), 7],
    ];
    for (const [step, revision] of steps) {
      step();
      assert.equal(auth.revision, revision, String(step));
    }
  });

  it("says what is wrong, and changes nothing then", () => {
    const { auth, addUser, addRole, grantRole, grant, enable, apply } = newLab();
    assert.equal(enable(), "RootUserNotExist");
    assert.equal(addUser(""), "UserEmpty");
    assert.equal(addUser("a", { hashedPassword: "no base64" }), "NoPasswordUser");
    addUser("root");
    assert.equal(enable(), "RootRoleNotExist");
    assert.equal(addUser("root"), "UserAlreadyExist");
    assert.equal(grantRole("nobody", "root"), "UserNotFound");
    assert.equal(grantRole("root", "r"), "RoleNotFound");
    assert.equal(addRole(""), "RoleEmpty");
    addRole("r");
    assert.equal(addRole("r"), "RoleAlreadyExist");
    for (const [key, end] of [
      ["", ""],
      ["", "\0"],
      ["b", "b"],
      ["b", "a"],
    ])
      assert.equal(grant("r", READ, key, end), "InvalidAuthMgmt");
    assert.equal(grant("none", READ, "a"), "RoleNotFound");
    const without = { kind: "authRoleGrantPermission", value: proto.newAuthRoleGrantPermissionRequest({ name: "r" }) };
    assert.equal(apply(without), "PermissionNotGiven");
    const revoke = proto.newAuthRoleRevokePermissionRequest({ role: "r", key: ascii("a") });
    assert.equal(apply({ kind: "authRoleRevokePermission", value: revoke }), "PermissionNotGranted");
    const notGranted = proto.newAuthUserRevokeRoleRequest({ name: "root", role: "r" });
    assert.equal(apply({ kind: "authUserRevokeRole", value: notGranted }), "RoleNotGranted");
    assert.deepEqual([auth.revision, auth.role("r").keyPermission], [3, []]);
  });

  it("keeps root as long as users are asked for", () => {
    const { grantRole, addUser, addRole, enable, apply, done } = newLab();
    addUser("root");
    grantRole("root", "root");
    addRole("root");
    enable();
    const changes = [
      { kind: "authUserDelete", value: proto.newAuthUserDeleteRequest({ name: "root" }) },
      { kind: "authUserRevokeRole", value: proto.newAuthUserRevokeRoleRequest({ name: "root", role: "root" }) },
      { kind: "authRoleDelete", value: proto.newAuthRoleDeleteRequest({ role: "root" }) },
    ];
    for (const change of changes) assert.equal(apply(change, ROOT), "InvalidAuthMgmt");
    done({ kind: "authDisable", value: proto.newAuthDisableRequest() }, ROOT);
    for (const change of [changes[2], changes[0]]) done(change);
  });

  it("takes a role from everybody who has it when it is deleted", () => {
    const { auth, addUser, addRole, grantRole, done } = newLab();
    addRole("r");
    addRole("s");
    for (const name of ["a", "b", "c"]) addUser(name);
    for (const [user, role] of [
      ["a", "s"],
      ["a", "r"],
      ["b", "r"],
    ])
      grantRole(user, role);
    assert.deepEqual(auth.user("a").roles, ["r", "s"]);
    done({ kind: "authRoleDelete", value: proto.newAuthRoleDeleteRequest({ role: "r" }) });
    assert.deepEqual(
      auth.userNames().map((name) => auth.user(name).roles),
      [["s"], [], []],
    );
  });

  it("holds the same after a restart, from the rows alone", () => {
    const { backend, machine, addUser, addRole, grantRole, grant, enable } = newLab();
    addUser("root");
    grantRole("root", "root");
    addUser("a", { options: proto.newUserAddOptions({ noPassword: true }) });
    addRole("r");
    grant("r", READWRITE, "k", "m");
    grantRole("a", "r");
    enable();
    backend.commit?.({ index: machine.appliedIndex, term: 1 });
    const again = openMachine(backend).parts.auth;
    assert.deepEqual([again.isEnabled, again.revision], [true, machine.parts.auth.revision]);
    assert.ok(again.accessOf("a").writes.covers({ from: "k", to: "m", single: false }));
    assert.deepEqual(again.user("a").options, { noPassword: true });
  });

  it("judges each entry by the users of its moment, also the plainest put", () => {
    const { addUser, addRole, grantRole, grant, enable, apply, auth } = newLab();
    const put = { kind: "put", value: proto.newPutRequest({ key: ascii("k"), value: ascii("v") }) };
    addUser("root");
    grantRole("root", "root");
    addRole("r");
    grant("r", WRITE, "k");
    addUser("a");
    grantRole("a", "r");
    assert.equal(apply(put).kind, "put");
    enable();
    assert.equal(apply(put), "UserEmpty");
    assert.equal(apply(put, { username: "a" }).kind, "put");
    assert.equal(apply(put, { username: "b" }), "PermissionDenied");
    const { revision } = auth;
    assert.equal(grantRole("a", "root", ROOT).kind, "done");
    assert.equal(apply(put, { username: "a", authRevision: revision }), "AuthOldRevision");
  });

  it("logs in by a token that names the entry before, and ends it when the password changes", () => {
    const { machine, auth, addUser, grantRole, enable, apply, done } = newLab();
    const logIn = (name) =>
      apply({ kind: "authenticate", value: proto.newInternalAuthenticateRequest({ name, simpleToken: "abc" }) });
    addUser("root");
    grantRole("root", "root");
    addUser("certified", { options: proto.newUserAddOptions({ noPassword: true }) });
    assert.equal(logIn("root"), "AuthNotEnabled");
    enable();
    assert.equal(logIn("nobody"), "AuthFailed");
    assert.equal(logIn("certified"), "NoPasswordUser");
    const { token } = logIn("root");
    assert.equal(token, `abc.${machine.appliedIndex - 1}`);
    assert.equal(auth.tokens.use(token), "root");
    const value = proto.newAuthUserChangePasswordRequest({ name: "root", hashedPassword: HASH });
    done({ kind: "authUserChangePassword", value }, ROOT);
    assert.equal(auth.tokens.use(token), undefined);
  });

  it("stops at a password that every member would have to hash for itself", () => {
    const { apply, auth } = newLab();
    const value = proto.newAuthUserAddRequest({ name: "a", password: "plain" });
    assert.throws(
      () => apply({ kind: "authUserAdd", value }),
      /entry 1 of the log holds a password that is not hashed/,
    );
    assert.equal(auth.revision, 1);
  });
});
