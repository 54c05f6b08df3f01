/**
 * Auth: a call succeeds only if its user may make it, and is denied only if the user may not. The auth states that
 * can decide a call depend on its kind:
 *
 *     write, login               the state at its log entry
 *     linearizable read          one that was current between the call and the response
 *     serializable read, watch   any that the member had applied, however old
 *     event of a watch           one that was current between the event's revision and its delivery
 *
 * A read that succeeds must be permitted at the revision whose data it returns. The administrator's reads of users and
 * roles compare each member's auth state with the model's, also after restarts and snapshots.
 */
import { statusOf } from "@quorate/api";
import { base64Decode, EMPTY_BYTES } from "@quorate/base";
import { type InternalRaftRequestBody, newRangeRequest, type Permission, PermissionType } from "@quorate/proto";
import type { History, Moment, Violation } from "../history/history.ts";
import type { Login, ServiceCall, ServiceCallOf } from "../history/service-call.ts";
import { isHashOf } from "../member/sim-auth.ts";
import { type AuthState, hasSameKeys, INITIAL_AUTH, type Need, needsOf, permits } from "../model/auth-model.ts";
import { intervalOf } from "../model/model-range.ts";
import { AUTH_REFUSALS } from "../model/model-result.ts";
import { Findings } from "./findings.ts";
import { classOf, headerRevision } from "./reads.ts";
import { proposedAs, type Replay } from "./replay.ts";
import { committedBefore, reportCall } from "./service-findings.ts";

const AUTH_TEXTS: ReadonlySet<string> = new Set(Object.values(AUTH_REFUSALS));

type Report = (rule: string, predicate: string) => void;

/** A call of a user. It either succeeded at `revision`, or failed with `error`. */
type Attempt = {
  readonly login: Login;
  readonly needs: readonly Need[];
  /** Undefined if the member may serve it from an old state. */
  readonly called: Moment | undefined;
  readonly returned: Moment;
  readonly revision: number | undefined;
  readonly error: string | undefined;
};

export function checkAuth(history: History, replay: Replay): Violation[] {
  const findings = new Findings("auth", history);
  const check = new AuthCheck(replay);
  history.operations.forEach(({ login, call, called, returned, answer, proposals }, at) => {
    const report: Report = (rule, predicate) => findings.about(at, rule, predicate);
    const error = answer?.kind === "refused" ? answer.message : undefined;
    const revision = headerRevision(answer);
    const operationClass = classOf(call);
    const places = proposedAs(replay, proposals);
    for (const place of places) check.entry(place, { login, isAcknowledged: revision !== undefined, error }, report);
    if (login === undefined || returned === undefined || places.length > 0) return;
    const needs = needsOf({ kind: call.kind, value: call.request } as InternalRaftRequestBody);
    const since = operationClass === "serializable" ? undefined : called;
    check.attempt({ login, needs, called: since, returned, revision, error }, report);
  });
  for (const call of history.serviceCalls ?? []) {
    check.serviceCall(call, (rule, predicate) => reportCall(findings, call, rule, predicate));
  }
  return findings.violations;
}

class AuthCheck {
  readonly #replay: Replay;

  constructor(replay: Replay) {
    this.#replay = replay;
  }

  /** Checks a call against its log entry. */
  entry(
    place: number,
    call: { readonly login: Login | undefined; readonly isAcknowledged: boolean; readonly error: string | undefined },
    report: Report,
  ): void {
    const { login, isAcknowledged, error } = call;
    const { index, requester, body } = this.#replay.log[place]!;
    const { answer } = this.#replay.results[place]!;
    const refusal = answer.kind === "refused" && AUTH_TEXTS.has(answer.text) ? answer.text : undefined;
    if (isAcknowledged && refusal !== undefined)
      report("wrongly allowed", `succeeded, but log entry ${index} must be refused with "${refusal}".`);
    if (error !== undefined && AUTH_TEXTS.has(error) && error !== refusal)
      report("wrongly denied", `failed with "${error}", but log entry ${index} has no reason for that.`);
    const state = this.#stateAfter(place);
    if (login === undefined || !state.isEnabled || refusal !== undefined) return;
    // A member that has not yet applied the enabling of auth names no user, and some requests need none.
    if (requester === undefined && body !== undefined && needsOf(body).length === 0) return;
    if (requester?.user !== login.user)
      report("wrong user", `was sent by ${login.user}, but log entry ${index} names "${requester?.user}".`);
    else if (!this.#isValid(login, state))
      report("withdrawn login", `took effect at log entry ${index}, after the login of ${login.user} was withdrawn.`);
  }

  /** Checks a call of a user that has no log entry. */
  attempt({ login, needs, called, returned, revision, error }: Attempt, report: Report): void {
    const { user } = login;
    const low = called === undefined ? 0 : committedBefore(this.#replay, called);
    const high = committedBefore(this.#replay, returned);
    if (revision !== undefined) {
      const { makers } = this.#replay;
      const states = this.#states(Math.max(low, makers[revision]! + 1), Math.min(high, makers[revision + 1] ?? high));
      // If there is no such state the revision is wrong, which other checkers report.
      if (states.length === 0) return;
      const valid = states.filter((state) => !state.isEnabled || this.#isValid(login, state));
      const succeeded = `succeeded at revision ${revision}`;
      if (valid.length === 0) report("withdrawn login", `${succeeded}, after the login of ${user} was withdrawn.`);
      else if (valid.every((state) => state.isEnabled && !permits(state, user, needs)))
        report("wrongly allowed", `${succeeded}, when ${user} had no permission for it.`);
    } else if (error?.endsWith(AUTH_REFUSALS.denied)) {
      if (this.#states(low, high).every((state) => !state.isEnabled || permits(state, user, needs)))
        report("wrongly denied", `was denied, but ${user} had permission for it throughout.`);
    } else if (error?.endsWith(AUTH_REFUSALS.oldRevision) && this.#stateAfter(high) === this.#stateOf(login)) {
      report("wrongly denied", `failed with "${error}", but nothing had changed since ${user} logged in.`);
    }
  }

  serviceCall(call: ServiceCall, report: Report): void {
    const { login, called, proposals, failure, responses } = call;
    const returned = responses[0]?.at ?? failure?.at;
    if (returned === undefined) return;
    const error = failure?.message;
    const [low, high] = [committedBefore(this.#replay, called), committedBefore(this.#replay, returned)];
    if (call.kind === "authenticate") this.#logIn(call, this.#states(low, high), report);
    else if (call.kind === "watch") this.#watch(call, report);
    else if (call.kind === "roleList") {
      if (login === undefined) return;
      const revision = call.responses[0]?.response.header?.revision;
      this.attempt({ login, needs: ["root"], called, returned, revision, error }, report);
    } else if (call.kind === "authStatus" || call.kind === "userGet" || call.kind === "roleGet") {
      const seen = shown(call);
      if (seen !== undefined && this.#states(low, high).every((state) => expected(call, state) !== seen))
        report("wrong state", `returned ${seen} instead of ${expected(call, this.#stateAfter(high))}.`);
    } else if (/^(auth|user|role)/.test(call.kind)) {
      const places = proposedAs(this.#replay, proposals);
      const place = call.kind === "roleGrantPermission" ? this.#grant(call, high, report) : places[0];
      const isAcknowledged = failure === undefined;
      if (place !== undefined && place < high) this.entry(place, { login, isAcknowledged, error }, report);
      else if (isAcknowledged) report("lost change", "was acknowledged, but was not committed by then.");
    }
  }

  /** Checks that an acknowledged grant has left no other access to its range. Returns the place of its last entry. */
  #grant(call: ServiceCallOf<"roleGrantPermission">, high: number, report: Report): number | undefined {
    const { name, perm } = call.request;
    const [place] = proposedAs(this.#replay, call.proposals.slice(-1));
    if (call.failure !== undefined || place === undefined || perm === undefined) return place;
    const isMasked = ({ roles }: AuthState): boolean => {
      const types = new Set(roles.get(name)?.flatMap((other) => (hasSameKeys(other, perm) ? [other.permType] : [])));
      return perm.permType !== PermissionType.READWRITE && types.has(perm.permType) && types.size > 1;
    };
    if (place < high && this.#states(place + 1, high).every(isMasked))
      report("grant without effect", "succeeded, but the role kept its earlier access to the range.");
    return place;
  }

  #logIn(call: ServiceCallOf<"authenticate">, states: readonly AuthState[], report: Report): void {
    const { request, failure } = call;
    const accepts = ({ users }: AuthState): boolean =>
      isHashOf(base64Decode(users.get(request.name)?.hash ?? "") ?? EMPTY_BYTES, request.password);
    if (failure === undefined) {
      if (!accepts(this.#stateOf(call))) report("withdrawn password", "succeeded with a password that was not valid.");
    } else if (failure.message === AUTH_REFUSALS.failed && states.every(accepts)) {
      report("wrongly denied", "failed, but its password was valid throughout.");
    }
  }

  #watch({ login, request: { requestUnion }, responses, failure }: ServiceCallOf<"watch">, report: Report): void {
    const [first] = responses;
    if (login === undefined || first === undefined || requestUnion?.kind !== "createRequest") return;
    const { key, rangeEnd } = requestUnion.value;
    const needs = needsOf({ kind: "range", value: newRangeRequest({ key, rangeEnd }) });
    const { canceled, cancelReason: error, header } = first.response;
    const revision = canceled ? undefined : header?.revision;
    this.attempt({ login, needs, called: undefined, returned: first.at, revision, error }, report);
    if (revision === undefined) return;
    const allows = (state: AuthState): boolean => !state.isEnabled || permits(state, login.user, needs);
    for (const { at, response } of responses) {
      const last = response.events.at(-1)?.kv?.modRevision;
      if (last !== undefined && !this.#statesSince(last, at).some(allows))
        report("withdrawn watch", `delivered revision ${last}, when ${login.user} had no permission for it.`);
    }
    if (failure?.message !== statusOf("AccessWithdrawn").message) return;
    // While auth is disabled, a member admits a watch without identifying its user. And a member that installs a
    // snapshot cannot tell a new password from a new user of the same name.
    const keeps = (state: AuthState): boolean => state.isEnabled && allows(state) && this.#hasPassword(login, state);
    if (this.#statesSince(revision, failure.at).every(keeps))
      report("wrongly denied", `was ended, but ${login.user} had permission for it throughout.`);
  }

  /** The states from the entry of a revision until a moment. */
  #statesSince(revision: number, until: Moment): AuthState[] {
    return this.#states(this.#replay.makers[revision]! + 1, committedBefore(this.#replay, until));
  }

  /** A login lasts until its user is deleted or the password is set again. Hashes are salted, so none comes back. */
  #isValid(login: Login, state: AuthState): boolean {
    // A member that lags accepts a signed token that is newer than its state.
    return state.revision < this.#stateOf(login).revision || this.#hasPassword(login, state);
  }

  #hasPassword(login: Login, { users }: AuthState): boolean {
    return users.get(login.user)?.hash === this.#stateOf(login).users.get(login.user)?.hash;
  }

  /** The state at the last entry of an Authenticate call. */
  #stateOf({ proposals }: Pick<Login, "proposals">): AuthState {
    return this.#stateAfter(proposedAs(this.#replay, proposals).at(-1) ?? 0);
  }

  #stateAfter(entries: number): AuthState {
    return this.#replay.authStates[entries - 1] ?? INITIAL_AUTH;
  }

  /** The distinct states after `low` to `high` entries. */
  #states(low: number, high: number): AuthState[] {
    const states = new Set<AuthState>();
    for (let entries = low; entries <= high; entries++) states.add(this.#stateAfter(entries));
    return [...states];
  }
}

type Inspection = Extract<ServiceCall, { readonly kind: "authStatus" | "userGet" | "roleGet" }>;

/** What a member said about its auth state; undefined if the call failed for another reason. */
function shown(call: Inspection): string | undefined {
  const error = call.failure?.message;
  if (error !== undefined) return error === AUTH_REFUSALS.noUser || error === AUTH_REFUSALS.noRole ? error : undefined;
  if (call.kind === "userGet") return showList(call.responses[0]!.response.roles);
  if (call.kind === "roleGet") return showList(call.responses[0]!.response.perm.map(showPermission));
  const { enabled, authRevision } = call.responses[0]!.response;
  return showStatus(enabled, authRevision);
}

function expected(call: Inspection, { isEnabled, revision, users, roles }: AuthState): string {
  if (call.kind === "authStatus") return showStatus(isEnabled, revision);
  const list =
    call.kind === "userGet" ? users.get(call.request.name)?.roles : roles.get(call.request.role)?.map(showPermission);
  if (list !== undefined) return showList(list);
  return call.kind === "userGet" ? AUTH_REFUSALS.noUser : AUTH_REFUSALS.noRole;
}

function showStatus(isEnabled: boolean, revision: number): string {
  return `${isEnabled ? "enabled" : "disabled"} at auth revision ${revision}`;
}

function showList(list: readonly string[]): string {
  return `[${list.join(", ")}]`;
}

function showPermission({ permType, key, rangeEnd }: Permission): string {
  const type = Object.keys(PermissionType)[permType];
  return `${type} ${JSON.stringify(intervalOf(key, rangeEnd))}`;
}
