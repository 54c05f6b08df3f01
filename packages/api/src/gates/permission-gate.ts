/**
 * Decides whether an identified caller may send a request. This member may not have applied a fresh grant yet, so a
 * denial is confirmed with a read index.
 */
import { StatusCode } from "@quorate/base";
import { checkRoot, checkUser, type Requester } from "@quorate/machine";
import { faultOf } from "../call/checks.ts";
import { type ServiceErrorCode, type Status, statusOf } from "../call/statuses.ts";
import type { KeyOp } from "../call-record/action.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";

export class PermissionGate<Req> {
  readonly #server: EtcdServer;
  readonly #needs: Needs<Req>;

  constructor(server: EtcdServer, needs: Needs<Req>) {
    this.#server = server;
    this.#needs = needs;
  }

  /**
   * Checks the permission against this member's local state.
   * @param op the keys to check, or undefined if the service checks them.
   */
  permits(request: Req, caller: Requester, op: KeyOp | undefined): boolean {
    return this.#roleFault(caller) === undefined && this.#keyFault(request, caller, op) === undefined;
  }

  /**
   * Repeats the permission check after `permits` has rejected a request. This member may not have applied a new grant
   * yet, so the check usually waits for a read index first. `done` receives the denial, or undefined if the request is
   * permitted after all.
   */
  confirm(request: Req, caller: Requester, op: KeyOp | undefined, done: (denial: Status | undefined) => void): void {
    const isLocal = this.#needs.keys?.isLocal?.(request) === true;
    const decide = (failure?: ServiceErrorCode): void => {
      const denial = this.#denial(request, caller, op);
      done(denial === undefined || failure === undefined || isLocal ? denial : statusOf(failure));
    };
    // A new grant cannot help a caller who has no valid login, so such a caller is denied without a read index. Writes
    // and linearizable reads of keys are the exception. They wait for the read index, in case auth has just been
    // disabled.
    const fault = this.#roleFault(caller) ?? (isLocal ? this.#keyFault(request, caller, op) : undefined);
    const isFinal = fault !== undefined && fault !== "PermissionDenied";
    if (isFinal || (isLocal && this.#server.raft.lead === 0n)) decide();
    else this.#server.confirmRead(decide);
  }

  #denial(request: Req, caller: Requester, op: KeyOp | undefined): Status | undefined {
    const roleFault = this.#roleFault(caller);
    if (roleFault !== undefined) return statusOf(roleFault);
    const keyFault = this.#keyFault(request, caller, op);
    if (keyFault === undefined) return undefined;
    const { keys } = this.#needs;
    const status = statusOf(faultOf(() => keys?.validate?.(request, this.#server.limits)) ?? keyFault);
    return keys?.losesCode === true ? { ...status, code: StatusCode.Unknown } : status;
  }

  #roleFault(caller: Requester): ServiceErrorCode | undefined {
    const { permission } = this.#needs;
    if (permission !== "user" && permission !== "root") return undefined;
    const { parts } = this.#server.machine;
    return faultOf(() => (permission === "root" ? checkRoot(parts, caller) : checkUser(parts, caller)));
  }

  #keyFault(request: Req, caller: Requester, op: KeyOp | undefined): ServiceErrorCode | undefined {
    const { keys } = this.#needs;
    if (keys === undefined || op === undefined) return undefined;
    const { auth, lessor: leases } = this.#server.machine.parts;
    return faultOf(() => keys.check({ auth, leases }, caller, op, request));
  }
}
