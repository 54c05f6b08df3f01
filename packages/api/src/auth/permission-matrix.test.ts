/**
 * Who may do what, for every method of the table: each kind of caller, permission, interval, flag and depth of
 * transaction against an oracle that knows nothing of intervals. It asks for each of a few keys whether the request
 * touches it, and whether somebody granted it.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, compareBytes, latin1FromBytes } from "@quorate/base";
import * as proto from "@quorate/proto";
import { NO_CREDENTIALS } from "../call/call.ts";
import { METHODS } from "../methods.ts";
import { UsersLab } from "../testing/users-lab.ts";

const { READ, WRITE, READWRITE } = proto.PermissionType;
const EMPTY = ascii("");
const DENIED = "etcdserver: permission denied";
const NO_USER = "etcdserver: user name is empty";
const BAD_TOKEN = "etcdserver: invalid auth token";
const REFUSALS = [DENIED, NO_USER, BAD_TOKEN];

/** Keys that tell all intervals of this test apart. */
const KEYS = ["\0", "a", "b", "b\0", "bb", "c", "c\0", "cc", "d", "d\0", "e", "\xff", "\xff\xff"].map(ascii);
const [B, C, D, E] = ["b", "c", "d", "e"].map(ascii);
const OPEN = ascii("\0");

/** What a role is given, and what is then asked for: key and end. */
const GRANTED = [
  [B, EMPTY],
  [B, D],
  [C, E],
  [C, OPEN],
  [OPEN, OPEN],
];
const ASKED = [
  [B, EMPTY],
  [ascii("b\0"), EMPTY],
  [C, EMPTY],
  [ascii("a"), EMPTY],
  [B, C],
  [B, D],
  [B, ascii("d\0")],
  [ascii("a"), D],
  [C, E],
  [C, OPEN],
  [ascii("cc"), OPEN],
  [OPEN, OPEN],
];

const isIn = (key, [from, end]) => {
  if (end.length === 0) return compareBytes(key, from) === 0;
  const isOpen = compareBytes(end, OPEN) === 0;
  return compareBytes(key, from) >= 0 && (isOpen || compareBytes(key, end) < 0);
};
/** Whether a permission covers all that is asked for. */
const covers = (granted, asked) => KEYS.every((key) => !isIn(key, asked) || isIn(key, granted));

const range = ([key, rangeEnd], init = {}) =>
  proto.newRangeRequest({ key, rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd, ...init });
const op = (kind, value) => proto.newRequestOp({ request: { kind, value } });
const del = ([key, rangeEnd], prevKv) =>
  proto.newDeleteRangeRequest({ key, rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd, prevKv });
/** A transaction with one operation, that many levels deep, in a branch that runs or not. */
const nested = (request, depth, branch) => {
  const inner = depth === 0 ? request : op("requestTxn", nested(request, depth - 1, branch));
  return proto.newTxnRequest({ [branch]: [inner] });
};

/** What a request touches: `reads` and `writes` name the permissions that the interval needs. */
function* requestsFor(asked) {
  const [key, end] = asked;
  const { KVService } = proto;
  yield { method: KVService.range, request: range(asked), reads: true };
  yield { method: KVService.range, request: range(asked, { serializable: true, countOnly: true }), reads: true };
  yield { method: KVService.rangeStream, request: range(asked, { keysOnly: true }), reads: true };
  yield { method: KVService.deleteRange, request: del(asked, false), writes: true };
  yield { method: KVService.deleteRange, request: del(asked, true), reads: true, writes: true };
  const compare = proto.newCompare({ key, rangeEnd: end.length === 0 ? undefined : end });
  yield { method: KVService.txn, request: proto.newTxnRequest({ compare: [compare] }), reads: true };
  const operations = [
    { operation: op("requestRange", range(asked)), reads: true },
    { operation: op("requestDeleteRange", del(asked, false)), writes: true },
    { operation: op("requestDeleteRange", del(asked, true)), reads: true, writes: true },
  ];
  if (end.length === 0) {
    const put = (init) => proto.newPutRequest({ key, ...init });
    yield { method: KVService.put, request: put({}), writes: true };
    yield { method: KVService.put, request: put({ prevKv: true }), reads: true, writes: true };
    operations.push({ operation: op("requestPut", put({})), writes: true });
    operations.push({ operation: op("requestPut", put({ prevKv: true })), reads: true, writes: true });
  }
  for (const { operation, ...needs } of operations)
    for (const depth of [0, 1, 2])
      for (const branch of ["success", "failure"])
        yield { method: KVService.txn, request: nested(operation, depth, branch), ...needs };
}

/** What refuses a call, "" where nothing does: whatever else it comes to is not about permissions. */
async function refusalOf(lab, { method, request }, credentials) {
  const { status } = await lab.call(method, request, { credentials });
  return REFUSALS.includes(status.message) ? status.message : "";
}

describe("api/auth/permissions", () => {
  it("lets users touch the keys that they were granted, and no others, however they ask", async (t) => {
    const lab = new UsersLab(t);
    const users = [];
    for (const permType of [READ, WRITE, READWRITE]) {
      for (const granted of GRANTED) {
        const name = `u${users.length}`;
        const [key, rangeEnd] = granted.map((bytes) => latin1FromBytes(bytes));
        await lab.addRole(name, [{ permType, key, rangeEnd }]);
        await lab.addUser(name, name);
        users.push({ name, granted, reads: permType !== WRITE, writes: permType !== READ });
      }
    }
    await lab.enable();
    let cases = 0;
    for (const { name, granted, ...may } of users) {
      const credentials = await lab.logIn(name);
      for (const asked of ASKED) {
        for (const call of requestsFor(asked)) {
          const isGranted = (!call.reads || may.reads) && (!call.writes || may.writes) && covers(granted, asked);
          const refusal = await refusalOf(lab, call, credentials);
          const what = `${name} ${granted.map(String)} ${call.method.path} ${JSON.stringify(asked.map(String))}`;
          assert.equal(refusal, isGranted ? "" : DENIED, what);
          cases++;
        }
      }
    }
    assert.ok(cases >= 5_000, `${cases} cases`);
  });

  it("requires authentication for every method that is not public", async (t) => {
    const lab = new UsersLab(t);
    await lab.addUser("nobody special");
    await lab.addUser("gone");
    await lab.enable();
    const plain = await lab.logIn("nobody special");
    const gone = await lab.logIn("gone");
    const credentials = await lab.logIn("root");
    const { status } = await lab.call(proto.AuthService.userDelete, proto.newAuthUserDeleteRequest({ name: "gone" }), {
      credentials,
    });
    assert.equal(status.message, "");
    const callers = [
      { credentials: NO_CREDENTIALS, refusal: NO_USER },
      { credentials: { ...NO_CREDENTIALS, token: "letters.1" }, refusal: BAD_TOKEN },
      { credentials: { ...NO_CREDENTIALS, token: "no token at all" }, refusal: BAD_TOKEN },
      { credentials: gone, refusal: BAD_TOKEN },
      { credentials: plain, refusal: DENIED },
      { credentials: { token: undefined, commonName: "nobody special" }, refusal: DENIED },
      { credentials: { token: undefined, commonName: "no such user" }, refusal: DENIED },
    ];
    const services = [
      [METHODS.kv, proto.KVService],
      [METHODS.lease, proto.LeaseService],
      [METHODS.cluster, proto.ClusterService],
      [METHODS.maintenance, proto.MaintenanceService],
      [METHODS.auth, proto.AuthService],
      [METHODS.dashboard, proto.DashboardService],
      [METHODS.load, proto.LoadService],
      [METHODS.warnings, proto.WarningsService],
    ];
    let cases = 0;
    for (const [rows, service] of services) {
      for (const [name, { permission }] of Object.entries(rows)) {
        const method = service[name];
        if (permission !== "root" || method.isServerStreaming) continue;
        const request = method.decodeRequest(EMPTY);
        for (const { credentials, refusal } of callers) {
          assert.equal(await refusalOf(lab, { method, request }, credentials), refusal, `${method.path} ${refusal}`);
          cases++;
        }
      }
    }
    assert.ok(cases > 100);
  });
});
