/**
 * The clients of a run with auth. An administrator with root's certificate creates users and roles, enables auth, and
 * then keeps granting and withdrawing. Users try everything, with each token until a member rejects it. Each
 * user keeps its newest watch open.
 */
import { type Cancel, EMPTY_BYTES, type Prng } from "@quorate/base";
import { attempt, DONE, delay, type Operation, type Result, type RpcMethod, race } from "@quorate/client";
import {
  AuthService,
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
import { type RequestOf, SERVICE_METHODS, type ServiceKind } from "../../history/service-call.ts";
import { weighted } from "../../plan/draw.ts";
import { isRecipe, type WorkloadOptions } from "../../plan/plan.ts";
import type { ClientContext, Turn } from "../profiles/context.ts";
import { ifModified, ifThenElse, putOp, rangeOp } from "../requests/build.ts";
import { type Script, sleep } from "../script.ts";

const USERS = ["alice", "bob"];
const ROLES = ["dev", "ops"];
/** Users do not know which of them is valid at the moment. */
const PASSWORDS = ["old", "new"];
const KEYS = ["auth/a", "auth/b", "auth/c", "auth/d"].map((key) => encodeUtf8(key));
/** Roles get two adjacent ranges, the start key of the second, and a range without an end that overlaps the second. */
const GRANTS = [
  { key: KEYS[0]!, rangeEnd: KEYS[1]! },
  { key: KEYS[1]!, rangeEnd: encodeUtf8("auth/dd") },
  { key: KEYS[1]!, rangeEnd: EMPTY_BYTES },
  { key: KEYS[3]!, rangeEnd: Uint8Array.of(0) },
];
const { READ, WRITE, READWRITE } = PermissionType;
const SETUP_RETRY_MS = 200;

type Request = { [K in ServiceKind]: readonly [K, RequestOf<K>] }[ServiceKind];

/** The user of the recipes' clients. It may do everything, and its password never changes. */
export const SERVICE_USER = { name: "service", password: "fixed" } as const;

export function adminTurn(ctx: ClientContext, { profile }: WorkloadOptions): Turn {
  // Before root, without which auth cannot be enabled.
  const first = isRecipe(profile) ? addUser(SERVICE_USER.name, SERVICE_USER.password, "root") : [];
  const setup = [...first, ...setupRequests()];
  const send = ([kind, request]: Request): Script<Result<unknown>> =>
    ctx.client.call(SERVICE_METHODS[kind] as RpcMethod<object, unknown>, request);
  return function* (random) {
    while (setup.length > 0 && !ctx.isStopping()) {
      const { error } = yield* send(setup[0]!);
      if (error === undefined || error.code === "AlreadyExists") setup.shift();
      else yield* sleep(ctx, SETUP_RETRY_MS);
    }
    for (const request of randomRequests(random)) yield* send(request);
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
  // etcd's way of applying grants would keep the write access of a range that shares its start key.
  const narrow = [READWRITE, READ].map(
    (permType): Request => ["roleGrantPermission", { name: role, perm: { ...GRANTS[2]!, permType } }],
  );
  return weighted<Request[]>(random, [
    [narrow, 6],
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

export function userTurn(ctx: ClientContext, { timeoutMs }: WorkloadOptions): Turn {
  const { client } = ctx;
  const name = USERS[client.clientId % USERS.length]!;
  let guess = 0;
  const reconnect = (): void => client.reconnectAs(name, PASSWORDS[guess % PASSWORDS.length]!);
  reconnect();
  let closeWatch: Cancel = () => {};
  const keepOpen = (close: Cancel): void => {
    closeWatch();
    closeWatch = close;
  };
  function act(random: Prng): Script<Result<unknown>> {
    const dice = random.below(100);
    if (dice < 6) return client.call(AuthService.roleList, {});
    if (dice < 16) return attempt(race(createWatch(ctx, random, keepOpen), delay(client.host, timeoutMs)));
    return client.ask(randomUserCall(random, ctx));
  }
  return function* (random) {
    const { error } = yield* act(random);
    if (error?.code === "AuthFailed") guess++;
    if (error?.code === "AuthFailed" || random.chance(client.lacksToken ? 0.5 : 0.02)) reconnect();
  };
}

/** Ends when the watch is established or refused. */
function createWatch({ client }: ClientContext, random: Prng, keepOpen: (close: Cancel) => void): Operation<undefined> {
  const { key, rangeEnd = EMPTY_BYTES } = randomInterval(random);
  return (done) => {
    let end: typeof done | undefined = done;
    const settle: typeof done = (result) => {
      const first = end;
      end = undefined;
      first?.(result);
    };
    const watch = client.core.watch(newWatchCreateRequest({ key, rangeEnd }), {
      onConnected: () => settle(DONE),
      onEvents: () => {},
      onError: (error) => settle({ error }),
    });
    keepOpen(() => watch.close());
    return () => {
      end = undefined;
    };
  };
}

function randomInterval(random: Prng): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined } {
  const first = random.below(KEYS.length);
  const last = first + random.below(KEYS.length - first);
  return { key: KEYS[first]!, rangeEnd: random.chance(0.5) ? undefined : Uint8Array.of(...KEYS[last]!, 0x30) };
}

function randomUserCall(random: Prng, { inputs: { values } }: ClientContext): Call {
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
