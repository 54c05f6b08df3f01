/** The Dashboard service, which only Quorate has. It decides who may do what; the `Inspector` does the work. */
import { StatusCode } from "@quorate/base";
import { checkRoot } from "@quorate/machine";
import {
  type ClusterReport,
  DashboardService as DashboardMethods,
  MaintenanceService,
  type Method,
  type PassedOnResponse,
  type ReportByPasswordRequest,
} from "@quorate/proto";
import { loginRefuser, type OnLoginFailed, type RefuseLogin } from "../auth/failed-login.ts";
import { PasswordQueue } from "../auth/password-queue.ts";
import type { Passwords } from "../auth/ports.ts";
import type { Call } from "../call/call.ts";
import { passes } from "../call/checks.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { MethodRegistry, RequestHandler } from "../gates/method-registry.ts";
import { METHODS, type Needs } from "../methods.ts";
import type { Inspector, Outcome } from "./inspector.ts";

type DashboardDeps = {
  readonly passwords: Passwords;
  readonly onLoginFailed?: OnLoginFailed | undefined;
  /** Undefined if the dashboard is turned off. */
  readonly inspector?: Inspector | undefined;
};

type Handler<Req, Res> = (inspector: Inspector, request: Req, call: Call<Req, Res>) => void;

export class DashboardService {
  readonly #server: EtcdServer;
  readonly #inspector: Inspector | undefined;
  readonly #passwords: PasswordQueue;
  readonly #refuseLogin: RefuseLogin;

  constructor(server: EtcdServer, { inspector, passwords, onLoginFailed }: DashboardDeps) {
    this.#server = server;
    this.#inspector = inspector;
    this.#passwords = new PasswordQueue(passwords);
    this.#refuseLogin = loginRefuser(server, onLoginFailed);
  }

  register(registry: MethodRegistry): void {
    const serve = <Req, Res>(
      method: Method<Req, Res>,
      needs: Needs<Req>,
      effect: "reads" | "writes",
      handle: Handler<Req, Res>,
    ): void => void registry.unary(method, needs, this.#ifEnabled(effect, handle));
    const rows = METHODS.dashboard;
    const { report, reportByPassword, traceWrite, moveLeader, defragment } = DashboardMethods;
    serve(report, rows.report, "reads", (inspector, { history }, call) =>
      inspector.report(responder(call), history !== undefined),
    );
    serve(reportByPassword, rows.reportByPassword, "reads", (inspector, request, call) =>
      this.#asRootByPassword(request, call, () => inspector.report(responder(call))),
    );
    serve(traceWrite, rows.traceWrite, "writes", (inspector, _request, call) =>
      inspector.traceWrite(call.client.caller, responder(call)),
    );
    serve(moveLeader, rows.moveLeader, "writes", (inspector, request, call) => {
      const { lead } = this.#server.raft;
      if (lead === 0n) failCall(call, "NoLeader");
      else passOn(inspector, { memberId: lead, method: MaintenanceService.moveLeader, request }, call);
    });
    serve(defragment, rows.defragment, "writes", (inspector, { memberID: memberId }, call) => {
      const member = this.#server.machine.parts.cluster.members.get(memberId);
      if (member === undefined) failCall(call, "MemberNotFound");
      // A learner refuses Defragment. Relaying its error would make the client think that this member is a learner.
      else if (member.isLearner && member.isReplica !== true) failCall(call, "LearnerNotDefragmented");
      else passOn(inspector, { memberId, method: MaintenanceService.defragment, request: {} }, call);
    });
  }

  #ifEnabled<Req, Res>(effect: "reads" | "writes", handle: Handler<Req, Res>): RequestHandler<Req, Res> {
    const inspector = this.#inspector;
    return (request, call) => {
      if (inspector === undefined) failCall(call, "DashboardOff");
      else if (effect === "writes" && inspector.isReadOnly) failCall(call, "DashboardReadOnly");
      else handle(inspector, request, call);
    };
  }

  /**
   * Calls `go` if the password belongs to a user with the root role. A normal login needs a quorum, so it fails just
   * when an operator needs the report most. This check uses local data instead, as a token check does. That data may be
   * stale, so no token is issued, and the call is refused whenever there is a leader.
   */
  #asRootByPassword(
    { name, password }: ReportByPasswordRequest,
    call: Call<ReportByPasswordRequest, ClusterReport>,
    go: () => void,
  ): void {
    const server = this.#server;
    if (!server.machine.parts.auth.isEnabled) return go();
    if (server.raft.lead !== 0n) return failCall(call, "LoginPossible");
    const user = server.machine.parts.auth.user(name);
    // Copy the hash, because the stored bytes are only valid until the backend changes.
    const hash = user === undefined || user.options?.noPassword === true ? undefined : Uint8Array.from(user.password);
    this.#passwords.verify({ name, password, hash }, call, (isRight) => {
      const { auth } = server.machine.parts;
      if (!isRight || hash === undefined) this.#refuseLogin(call, name, "AuthFailed");
      else if (passes(call, () => checkRoot({ auth }, { user: name, authRevision: auth.revision }))) go();
    });
  }
}

function responder<Req, Res>(call: Call<Req, Res>): (outcome: Outcome<Res>) => void {
  return (outcome) => {
    if ("value" in outcome) call.respond(outcome.value);
    else call.fail(outcome.failure.code, outcome.failure.message);
  };
}

function passOn<Req, Inner, Res>(
  inspector: Inspector,
  to: { readonly memberId: bigint; readonly method: Method<Inner, Res>; readonly request: Inner },
  call: Call<Req, PassedOnResponse>,
): void {
  const { memberId, method } = to;
  const request = method.encodeRequest(to.request);
  const { credentials, origin } = call.client;
  inspector.callMember({ memberId, path: method.path, request, credentials, origin }, (status) => {
    if (status.code === StatusCode.OK) call.respond({});
    else call.fail(status.code, status.message);
  });
}
