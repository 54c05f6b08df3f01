/**
 * etcd's rules for users, roles and permissions, for the reference model. It shares no code with the state machine.
 * States are immutable, so that a checker can look at every state that the log went through.
 */
import { equalBytes } from "@quorate/base";
import { type InternalRaftRequestBody, type Permission, PermissionType, type RequestOp } from "@quorate/proto";
import type { LogEntry } from "../history/history.ts";
import type { Interval } from "./keyspace.ts";
import { intervalOf, isWithin } from "./model-range.ts";
import { AUTH_REFUSALS, type AuthRefusal } from "./model-result.ts";

type User = { readonly hash: string; readonly roles: readonly string[] };

export type AuthState = {
  readonly isEnabled: boolean;
  readonly revision: number;
  readonly users: ReadonlyMap<string, User>;
  /** A role's permissions are ordered by start key. As in etcd, it may have several for one range. */
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
};

export const INITIAL_AUTH: AuthState = { isEnabled: false, revision: 1, users: new Map(), roles: new Map() };

/** One thing that a request needs permission for. */
export type Need = "root" | { readonly type: PermissionType; readonly keys: Interval };

/** The keys that are attached to a lease. */
type LeaseKeys = (id: bigint) => Iterable<string>;

const ROOT = "root";
const { READ, WRITE, READWRITE } = PermissionType;

/** Why an entry may not be applied in the name of its requester; undefined if it may. */
export function denialOf(state: AuthState, { body, requester }: LogEntry, keysOf: LeaseKeys): AuthRefusal | undefined {
  if (!state.isEnabled || body === undefined) return undefined;
  const { user = "", authRevision = 0 } = requester ?? {};
  // Members revoke expired leases as root, which works at any auth revision.
  if (body.kind === "leaseRevoke" && permits(state, user, ["root"])) return undefined;
  const needs = needsOf(body, keysOf);
  if (needs.length === 0) return undefined;
  if (user === "") return AUTH_REFUSALS.userEmpty;
  if (needs[0] !== "root" && authRevision < state.revision) return AUTH_REFUSALS.oldRevision;
  return permits(state, user, needs) ? undefined : AUTH_REFUSALS.denied;
}

export function permits({ users, roles }: AuthState, name: string, needs: readonly Need[]): boolean {
  const user = users.get(name);
  if (user === undefined) return false;
  if (user.roles.includes(ROOT)) return true;
  const granted = user.roles.flatMap((role) => roles.get(role) ?? []);
  return needs.every((need) => {
    if (need === "root") return false;
    const fitting = granted.filter(({ permType }) => permType === need.type || permType === READWRITE);
    const intervals = fitting.map(({ key, rangeEnd }) => intervalOf(key, rangeEnd));
    return covers(intervals, need.keys);
  });
}

/** Adjacent and overlapping permissions add up. */
function covers(granted: readonly Interval[], { from, to }: Interval): boolean {
  const first = granted.find((interval) => isWithin(interval, from));
  if (first === undefined) return false;
  return first.to === undefined || (to !== undefined && to <= first.to) || covers(granted, { from: first.to, to });
}

export function needsOf(body: InternalRaftRequestBody, keysOf: LeaseKeys = () => []): Need[] {
  switch (body.kind) {
    case "range":
      return [need(READ, body.value)];
    case "put":
    case "deleteRange": {
      const ofLease = body.kind === "put" ? leaseNeeds(keysOf(body.value.lease)) : [];
      return [need(WRITE, body.value), ...(body.value.prevKv ? [need(READ, body.value)] : []), ...ofLease];
    }
    case "txn": {
      const { compare, success, failure } = body.value;
      const ofOps = [...success, ...failure].flatMap((op) => opNeeds(op, keysOf));
      return [...compare.map((one) => need(READ, one)), ...ofOps];
    }
    case "leaseRevoke":
      return leaseNeeds(keysOf(body.value.ID));
    default:
      return body.kind.startsWith("auth") && body.kind !== "authenticate" ? ["root"] : [];
  }
}

const OP_KINDS = { requestRange: "range", requestPut: "put", requestDeleteRange: "deleteRange", requestTxn: "txn" };

function opNeeds({ request }: RequestOp, keysOf: LeaseKeys): Need[] {
  if (request === undefined) return [];
  return needsOf({ kind: OP_KINDS[request.kind], value: request.value } as InternalRaftRequestBody, keysOf);
}

function need(
  type: PermissionType,
  of: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array | undefined },
): Need {
  return { type, keys: intervalOf(of.key, of.rangeEnd) };
}

function leaseNeeds(keys: Iterable<string>): Need[] {
  return Array.from(keys, (key) => ({ type: WRITE, keys: { from: key, to: `${key}\0` } }));
}

/** The state after an entry, which is the same object if nothing changed; or why the entry is refused. */
export function nextAuth(state: AuthState, body: InternalRaftRequestBody): AuthState | AuthRefusal {
  switch (body.kind) {
    case "authEnable":
      if (state.isEnabled) return state;
      if (!state.users.has(ROOT)) return AUTH_REFUSALS.noRootUser;
      return permits(state, ROOT, ["root"]) ? { ...state, isEnabled: true } : AUTH_REFUSALS.noRootRole;
    case "authDisable":
      return state.isEnabled ? changed(state, { isEnabled: false }) : state;
    case "authUserAdd": {
      const { name, hashedPassword: hash } = body.value;
      return state.users.has(name) ? AUTH_REFUSALS.userExists : withUser(state, name, { hash, roles: [] });
    }
    case "authUserDelete":
      return changeUser(state, body.value.name, () => undefined);
    case "authUserChangePassword":
      return changeUser(state, body.value.name, (user) => ({ ...user, hash: body.value.hashedPassword }));
    case "authUserGrantRole": {
      const { user: name, role } = body.value;
      return changeUser(state, name, (user) => {
        if (role !== ROOT && !state.roles.has(role)) return AUTH_REFUSALS.noRole;
        return user.roles.includes(role) ? user : { ...user, roles: [...user.roles, role].sort() };
      });
    }
    case "authUserRevokeRole": {
      const { name, role } = body.value;
      return changeUser(state, name, (user) =>
        user.roles.includes(role) ? withoutRole(user, role) : AUTH_REFUSALS.roleNotGranted,
      );
    }
    default:
      return nextRoles(state, body);
  }
}

function nextRoles(state: AuthState, body: InternalRaftRequestBody): AuthState | AuthRefusal {
  switch (body.kind) {
    case "authRoleAdd":
      return state.roles.has(body.value.name) ? AUTH_REFUSALS.roleExists : withRole(state, body.value.name, []);
    case "authRoleDelete": {
      const { role } = body.value;
      if (!state.roles.has(role)) return AUTH_REFUSALS.noRole;
      const users = new Map(Array.from(state.users, ([name, user]) => [name, withoutRole(user, role)]));
      return withRole({ ...state, users }, role, undefined);
    }
    case "authRoleGrantPermission": {
      const { name, perm } = body.value;
      const granted = state.roles.get(name);
      if (granted === undefined || perm === undefined) return AUTH_REFUSALS.noRole;
      return withRole(state, name, withPermission(granted, perm));
    }
    case "authRoleRevokePermission": {
      const { role } = body.value;
      const granted = state.roles.get(role);
      if (granted === undefined) return AUTH_REFUSALS.noRole;
      const kept = granted.filter((other) => !hasSameKeys(other, body.value));
      return kept.length === granted.length ? AUTH_REFUSALS.permissionNotGranted : withRole(state, role, kept);
    }
    default:
      return state;
  }
}

function changeUser(
  state: AuthState,
  name: string,
  change: (user: User) => User | undefined | AuthRefusal,
): AuthState | AuthRefusal {
  const user = state.users.get(name);
  const next = user === undefined ? AUTH_REFUSALS.noUser : change(user);
  if (typeof next === "string") return next;
  return next === user ? state : withUser(state, name, next);
}

function withUser(state: AuthState, name: string, user: User | undefined): AuthState {
  return changed(state, { users: replaced(state.users, name, user) });
}

function withRole(state: AuthState, name: string, granted: readonly Permission[] | undefined): AuthState {
  return changed(state, { roles: replaced(state.roles, name, granted) });
}

function changed(state: AuthState, change: Partial<AuthState>): AuthState {
  return { ...state, ...change, revision: state.revision + 1 };
}

function replaced<T>(map: ReadonlyMap<string, T>, name: string, value: T | undefined): Map<string, T> {
  const copy = new Map(map);
  if (value === undefined) copy.delete(name);
  else copy.set(name, value);
  return copy;
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((other) => other !== role) };
}

/** etcd replaces a permission only if it is the first one with its start key. */
function withPermission(granted: readonly Permission[], perm: Permission): Permission[] {
  const first = granted.find((other) => startOf(other) === startOf(perm));
  if (first !== undefined && hasSameKeys(first, perm)) return granted.with(granted.indexOf(first), perm);
  return granted.toSpliced(granted.filter((other) => startOf(other) <= startOf(perm)).length, 0, perm);
}

export function hasSameKeys(a: Permission, b: Pick<Permission, "key" | "rangeEnd">): boolean {
  return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}

function startOf({ key }: { readonly key: Uint8Array }): string {
  return intervalOf(key, undefined).from;
}
