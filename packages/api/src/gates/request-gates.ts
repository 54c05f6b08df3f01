/**
 * The gates that every request passes, alone or on a stream, as its row of the table says:
 *
 *     who is it --> may they --> limits: now, later or never --> can it be audited --> memory --> quota --> service
 */
import { checkMayRead } from "@quorate/machine";
import { Account } from "../account/account.ts";
import { leavesOf } from "../account/action.ts";
import type { AccountUsers, Limiter } from "../account/ports.ts";
import type { GatedCall } from "../call/call.ts";
import { passes } from "../call/checks.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";
import type { Identities } from "./identities.ts";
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
  /** The gates check the permission for a stream's keys. Other services check it where they read or write. */
  readonly isClientStreaming: boolean;
  readonly serve: (request: Req, call: C) => void;
};

export class RequestGates<Req, C extends GatedCall> {
  readonly #method: GatedMethod<Req, C>;
  readonly #needs: Needs<Req>;
  readonly #deps: GateDeps;
  readonly #accountsForAll: boolean;

  constructor(method: GatedMethod<Req, C>, deps: GateDeps) {
    this.#method = method;
    this.#needs = method.needs;
    this.#deps = deps;
    this.#accountsForAll = deps.auditor !== undefined || deps.limiter !== undefined;
  }

  /** Undefined if nothing needs an account of this request. */
  openAccount(request: Req, { client }: Pick<GatedCall, "client">): Account | undefined {
    const { load, server, identities } = this.#deps;
    const { isSmall, describe } = this.#needs;
    const weight = load === undefined ? 0 : isSmall?.(request) ? load.sample() : 1;
    if (weight === 0 && !this.#accountsForAll) return undefined;
    const account = new Account(this.#method.name, client.origin, describe(request), weight, server.now());
    if (!identities.areAsked) account.user = client.credentials.commonName ?? "";
    return account;
  }

  /** Passes the request to its service, now or later, or fails the call. */
  admit(request: Req, call: C): void {
    if (this.#needsIdentity(request)) this.#authorize(request, call, () => this.#limit(request, call));
    else this.#limit(request, call);
  }

  #needsIdentity(request: Req): boolean {
    const { permission, isPublic } = this.#needs;
    return permission !== "anybody" && this.#deps.identities.areAsked && !isPublic?.(request);
  }

  #authorize(request: Req, call: C, go: () => void): void {
    const { permission } = this.#needs;
    const checksKeys = permission === "keys" && this.#method.isClientStreaming;
    this.#deps.identities.admit(call, permission, checksKeys ? () => this.#ifMayRead(request, call, go) : go);
  }

  #ifMayRead(request: Req, call: C, go: () => void): void {
    const { auth } = this.#deps.server.machine.parts;
    const ops = leavesOf((call.account?.action ?? this.#needs.describe(request)).op);
    if (ops.every(({ range }) => passes(call, () => checkMayRead({ auth }, call.client.caller, range)))) go();
  }

  #limit(request: Req, call: C): void {
    const { limiter } = this.#deps;
    const { account } = call;
    if (limiter === undefined || account === undefined || account.action.isExempt) this.#serve(request, call);
    else this.#limitBy(limiter, account, request, call);
  }

  #limitBy(limiter: Limiter, account: Account, request: Req, call: C): void {
    const admission = limiter.admit(account, (refusal) => {
      call.onCancel = undefined;
      if (refusal !== undefined) call.fail(refusal.code, refusal.message);
      // The caller may have lost its permission meanwhile.
      else if (this.#needsIdentity(request)) this.#authorize(request, call, () => this.#serve(request, call));
      else this.#serve(request, call);
    });
    if (admission.kind === "now") this.#serve(request, call);
    else if (admission.kind === "refused") call.fail(admission.status.code, admission.status.message);
    // A call that can be cancelled does not count as its connection's work, which would hold back exempt calls.
    else call.onCancel = admission.cancel;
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
