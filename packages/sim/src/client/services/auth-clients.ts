/**
 * The clients of a run with auth. An administrator with root's certificate creates users and roles, enables auth, and
 * then keeps granting and withdrawing. Users log in and try everything, also with tokens that no longer work.
 */
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import {
  encodeUtf8,
  newAuthUserAddRequest,
  newAuthUserChangePasswordRequest,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  PermissionType,
} from "@quorate/proto";
import type { Call } from "../../history/history.ts";
import type { RequestOf, ServiceKind } from "../../history/service-call.ts";
import { AUTH_REFUSALS } from "../../model/model-result.ts";
import { weighted } from "../../run/draw.ts";
import type { WorkloadOptions } from "../../run/plan.ts";
import type { Me, Turn } from "../profiles/me.ts";
import { ifModified, ifThenElse, putOp, rangeOp } from "../requests/build.ts";
import { ask, type Script, sleep } from "../script.ts";
import { ServiceClient } from "./service-client.ts";

const USERS = ["alice", "bob"];
const ROLES = ["dev", "ops"];
/** Users do not know which of them is valid at the moment. */
const PASSWORDS = ["old", "new"];
const KEYS = ["auth/a", "auth/b", "auth/c", "auth/d"].map((key) => encodeUtf8(key));
/** What can be granted: a key, two adjacent ranges, and a range without an end that overlaps the last of them. */
const GRANTS = [
  { key: KEYS[0]!, rangeEnd: KEYS[1]! },
  { key: KEYS[1]!, rangeEnd: encodeUtf8("auth/dd") },
  { key: KEYS[2]!, rangeEnd: EMPTY_BYTES },
  { key: KEYS[3]!, rangeEnd: Uint8Array.of(0) },
];
const { READ, WRITE, READWRITE } = PermissionType;
const SETUP_RETRY_MS = 200;
/** Errors after which etcd's client logs in again. */
const STALE_LOGIN: ReadonlySet<string> = new Set([AUTH_REFUSALS.oldRevision, "etcdserver: invalid auth token"]);

type Request = { [K in ServiceKind]: readonly [K, RequestOf<K>] }[ServiceKind];

export function adminTurn(me: Me, { timeoutMs }: WorkloadOptions): Turn {
  const services = new ServiceClient(me.world, me.client);
  const setup = setupRequests();
  return function* (random) {
    while (setup.length > 0 && !me.isStopping()) {
      const [kind, request] = setup[0]!;
      const { failure } = yield* services.unary(kind, request, { timeoutMs });
      if (failure === undefined || failure.message.endsWith("already exists")) setup.shift();
      else yield* sleep(SETUP_RETRY_MS);
    }
    for (const [kind, request] of randomRequests(random)) yield* services.unary(kind, request, { timeoutMs });
  };
}

function setupRequests(): Request[] {
  return [
    ["userAdd", newAuthUserAddRequest({ name: "root", options: { noPassword: true } })],
    ["userGrantRole", { user: "root", role: "root" }],
    ...ROLES.flatMap(addRole),
    ...USERS.flatMap((name, i) => addUser(name, PASSWORDS[0]!, ROLES[i]!)),
    ["authEnable", {}],
  ];
}

function addRole(name: string): Request[] {
  const grant = (range: (typeof GRANTS)[number]): Request => [
    "roleGrantPermission",
    { name, perm: { ...range, permType: READWRITE } },
  ];
  return [["roleAdd", { name }], ...GRANTS.slice(0, 2).map(grant)];
}

function addUser(name: string, password: string, role: string): Request[] {
  return [
    ["userAdd", newAuthUserAddRequest({ name, password })],
    ["userGrantRole", { user: name, role }],
  ];
}

/** Grants outweigh withdrawals, so that users can do something most of the time. */
function randomRequests(random: Prng): Request[] {
  const [name, role, password] = [random.pick(USERS), random.pick(ROLES), random.pick(PASSWORDS)];
  const range = random.pick(GRANTS);
  const perm = { ...range, permType: random.pick([READ, WRITE, READWRITE, READWRITE]) };
  const anyRole = random.chance(0.15) ? "root" : role;
  const inspect: Request[] = [
    ["authStatus", {}],
    ["userGet", { name }],
    ["roleGet", { role }],
  ];
  return weighted<Request[]>(random, [
    [[["roleGrantPermission", { name: role, perm }]], 12],
    [[["roleRevokePermission", { role, ...range }]], 10],
    [[["userGrantRole", { user: name, role: anyRole }]], 12],
    [[["userRevokeRole", { name, role: anyRole }]], 10],
    [[["userChangePassword", newAuthUserChangePasswordRequest({ name, password })]], 12],
    [[["userDelete", { name }]], 2],
    [[["userDelete", { name }], ...addUser(name, password, role)], 4],
    [addUser(name, password, role), 5],
    [[["roleDelete", { role }]], 2],
    [addRole(role), 5],
    [[["authDisable", {}]], 1],
    [[["authEnable", {}]], 8],
    [inspect, 12],
  ]);
}

export function userTurn(me: Me, { timeoutMs }: WorkloadOptions): Turn {
  const { client } = me;
  const services = new ServiceClient(me.world, client);
  const name = USERS[client.home % USERS.length]!;
  let guess = 0;
  let wantsLogin = true;
  function* logIn(): Script {
    const request = { name, password: PASSWORDS[guess % PASSWORDS.length]! };
    const { responses, failure, proposals } = yield* services.unary("authenticate", request, { timeoutMs });
    if (failure?.message === AUTH_REFUSALS.failed) guess++;
    const token = responses[0]?.response.token;
    if (token === undefined) return;
    client.login = { user: name, token, proposals };
    wantsLogin = false;
  }
  return function* (random) {
    if (client.login === undefined || random.chance(wantsLogin ? 0.7 : 0.02)) yield* logIn();
    if (client.login === undefined) return;
    const dice = random.below(100);
    if (dice < 6) yield* services.unary("roleList", {}, { timeoutMs });
    else if (dice < 16) {
      const { key, rangeEnd = EMPTY_BYTES } = randomInterval(random);
      const requestUnion = { kind: "createRequest", value: newWatchCreateRequest({ key, rangeEnd }) } as const;
      yield* services.stream("watch", { requestUnion }, { ms: timeoutMs, responses: 1 });
    } else {
      const { answer } = yield* ask(randomUserCall(random, me));
      wantsLogin ||= answer.kind === "refused" && STALE_LOGIN.has(answer.message);
    }
  };
}

function randomInterval(random: Prng): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined } {
  const first = random.below(KEYS.length);
  const last = first + random.below(KEYS.length - first);
  return { key: KEYS[first]!, rangeEnd: random.chance(0.5) ? undefined : Uint8Array.of(...KEYS[last]!, 0x30) };
}

function randomUserCall(random: Prng, { alphabet: { values } }: Me): Call {
  const [key, interval] = [random.pick(KEYS), randomInterval(random)];
  const read = { ...interval, serializable: random.chance(0.3) };
  const prevKv = random.chance(0.3);
  const compare = [ifModified(random.pick(KEYS), 0)];
  return weighted<Call>(random, [
    [{ kind: "range", request: newRangeRequest(read) }, 35],
    [{ kind: "txn", request: ifThenElse(compare, [rangeOp({ key })], [rangeOp(read)]) }, 10],
    [{ kind: "put", request: newPutRequest({ key, value: values.next(), prevKv }) }, 30],
    [{ kind: "deleteRange", request: newDeleteRangeRequest({ ...interval, prevKv }) }, 10],
    [{ kind: "txn", request: ifThenElse(compare, [rangeOp(interval)], [putOp(key, values.next())]) }, 15],
  ]);
}
