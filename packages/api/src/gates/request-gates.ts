/**
 * The admission checks (gates) that every request passes, including each request of a stream. They run in this order:
 *
 * 1. General rates: the rate rules that name no user or prefix. A login passes only the limit on failed logins.
 * 2. Identity: the token or the certificate identifies the caller.
 * 3. Permission: the caller needs the right role, and access to the keys. A denial is confirmed with a read index.
 * 4. Specific rates: all other rate rules. They include rules with `per: user`, which need the caller's identity.
 * 5. Prefix quotas: they are the last limit, so that no delay comes between this check and the proposal.
 * 6. The member's state: a strict audit log must be writable, and there must be enough memory and database space.
 *
 * A denied caller never reaches the rules that name a user or prefix. So that caller can neither use up their rates nor
 * discover that they exist. A `per: user` rule that names no user or prefix does slow denied calls, but counts them
 * separately from permitted calls.
 *
 * Whenever a limit has delayed a request, steps 2 and 3 run again, because the caller may have lost its permission.
 */
import { StatusCode } from "@quorate/base";
import { certificateNameOf, type GatedCall } from "../call/call.ts";
import { failCall, type Status, statusOf } from "../call/statuses.ts";
import { CallRecord } from "../call-record/account.ts";
import type { KeyOp } from "../call-record/action.ts";
import type { AccountUsers, Delay, LimitStage } from "../call-record/ports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";
import type { Identities } from "./identities.ts";
import { PermissionGate } from "./permission-gate.ts";
import type { QuotaGate } from "./quota-gate.ts";

export type GateDeps = AccountUsers & {
  readonly server: EtcdServer;
  readonly identities: Identities;
  readonly quota: QuotaGate;
};

export type GatedMethod<Req, C> = {
  /** Such as "KV.Put". */
  readonly name: string;
  readonly needs: Needs<Req>;
  readonly isClientStreaming: boolean;
  readonly serve: (request: Req, call: C) => void;
};

/**
 * How far a request has come through the limits. It is the last stage that the request has passed, or an error status
 * if a limit refused the request after a delay.
 */
type Progress = PassedStage | Status;
type PassedStage = Exclude<LimitStage, "denied">;

export class RequestGates<Req, C extends GatedCall> {
  readonly #method: GatedMethod<Req, C>;
  readonly #needs: Needs<Req>;
  readonly #deps: GateDeps;
  readonly #permissions: PermissionGate<Req>;
  readonly #accountsForAll: boolean;

  constructor(method: GatedMethod<Req, C>, deps: GateDeps) {
    this.#method = method;
    this.#needs = method.needs;
    this.#deps = deps;
    this.#permissions = new PermissionGate(deps.server, method.needs);
    this.#accountsForAll = deps.auditor !== undefined || deps.limiter !== undefined;
  }

  /**
   * Creates the request's record for the audit log, limits and load counters, or returns undefined if none needs it.
   */
  openAccount(request: Req, { client }: Pick<GatedCall, "client">): CallRecord | undefined {
    const { load, server, identities } = this.#deps;
    const { isSmall, isBatch, describe } = this.#needs;
    let weight = 0;
    if (load !== undefined) weight = isBatch?.(request) ? load.sampleBatch() : isSmall?.(request) ? load.sample() : 1;
    if (weight === 0 && !this.#accountsForAll) return undefined;
    const account = new CallRecord(this.#method.name, client.origin, describe(request), weight, server.now());
    if (!identities.areAsked) account.user = certificateNameOf(client.credentials);
    return account;
  }

  /** Passes the request to its service, now or later, or fails the call. */
  admit(request: Req, call: C): void {
    if (this.#deps.limiter === undefined && !this.#deps.identities.areAsked) this.#serve(request, call);
    else if (this.#passesLimits("general", request, call)) this.#authorize(request, call, "general");
  }

  #authorize(request: Req, call: C, progress: Progress): void {
    const { permission, isPublic } = this.#needs;
    const needsIdentity = permission !== "anybody" && this.#deps.identities.areAsked && !isPublic?.(request);
    if (needsIdentity) this.#identify(request, call, progress);
    else this.#continue(request, call, progress);
  }

  #identify(request: Req, call: C, progress: Progress): void {
    this.#deps.identities.identify(call.client, (caller) => {
      if (endIfGone(call)) return;
      if (caller === undefined) return this.#deny(call, statusOf("InvalidAuthToken"));
      call.client = { ...call.client, caller };
      if (call.account !== undefined) call.account.user = caller.user;
      const op = this.#keysToCheck(request, call);
      if (this.#permissions.permits(request, caller, op)) return this.#continue(request, call, progress);
      this.#permissions.confirm(request, caller, op, (denial) => {
        if (denial !== undefined) this.#deny(call, denial);
        else if (!endIfGone(call)) this.#continue(request, call, progress);
      });
    });
  }

  /**
   * Returns the keys whose permissions must be checked before the service runs. A watch's keys are always returned,
   * because the Watch service does not check them. The other services check their own keys. Their keys are returned
   * only if a limit may apply, so that a denied request cannot use up that limit.
   */
  #keysToCheck(request: Req, { account }: C): KeyOp | undefined {
    if (this.#needs.keys === undefined) return undefined;
    if (this.#method.isClientStreaming) return (account?.action ?? this.#needs.describe(request)).op;
    return this.#deps.limiter === undefined || account?.action.isExempt ? undefined : account?.action.op;
  }

  #deny(call: C, denial: Status): void {
    const fail = ({ code, message }: Status = denial): void => call.fail(code, message);
    const admission = call.account && !call.isFinished ? this.#deps.limiter?.admit("denied", call.account) : undefined;
    if (admission?.kind === "delayed") wait(call, admission, fail);
    else fail(admission?.kind === "refused" ? admission.status : denial);
  }

  /** Runs the checks that follow the permission check, skipping the limits that the request has already passed. */
  #continue(request: Req, call: C, progress: Progress): void {
    if (typeof progress !== "string") return call.fail(progress.code, progress.message);
    if (progress === "general" && !this.#passesLimits("specific", request, call)) return;
    if (progress === "quota" || this.#passesLimits("quota", request, call)) this.#serve(request, call);
  }

  /** Returns false if the request was refused, or will continue later. */
  #passesLimits(stage: PassedStage, request: Req, call: C): boolean {
    const { limiter } = this.#deps;
    if (limiter === undefined || call.account === undefined) return true;
    const admission = limiter.admit(stage, call.account);
    if (admission.kind === "now") return true;
    if (admission.kind === "refused") call.fail(admission.status.code, admission.status.message);
    else this.#resumeAfter(admission, stage, request, call);
    return false;
  }

  #resumeAfter(delay: Delay, stage: PassedStage, request: Req, call: C): void {
    wait(call, delay, (refusal) => {
      const revealsRule = stage !== "general" && refusal?.code === StatusCode.ResourceExhausted;
      if (refusal === undefined || revealsRule) this.#authorize(request, call, refusal ?? stage);
      else call.fail(refusal.code, refusal.message);
    });
  }

  #serve(request: Req, call: C): void {
    const { server, quota, auditor } = this.#deps;
    const { needsMemory, growth } = this.#needs;
    const { account } = call;
    const refusal = account && auditor?.refusal(account);
    if (refusal !== undefined) return call.fail(refusal.code, refusal.message);
    if (server.isMemoryLow && needsMemory?.(request)) return failCall(call, "NoMemory");
    if (growth !== undefined && !quota.fits(growth(request))) return quota.raise(() => failCall(call, "NoSpace"));
    if (account !== undefined) account.isAdmitted = true;
    this.#method.serve(request, call);
  }
}

/**
 * Resumes a call after a limit has delayed it. Setting `onCancel` also removes the call from its connection's count of
 * running calls. Otherwise delayed calls could block the connection, even for calls that no limit applies to.
 */
function wait(call: GatedCall, delay: Delay, resume: (refusal: Status | undefined) => void): void {
  delay.onResume = (refusal) => {
    call.onCancel = undefined;
    if (!endIfGone(call)) resume(refusal);
  };
  call.onCancel = delay.cancel;
}

/**
 * If the client is gone, ends the call and returns true. Until it is ended, the call counts towards its connection's
 * limit on running calls.
 */
function endIfGone(call: GatedCall): boolean {
  if (!call.isFinished) return false;
  failCall(call, "Timeout");
  return true;
}
