/**
 * etcd's Maintenance service. It behaves like the etcd version that the member claims, except that Status always
 * reports the quota and the storage version.
 */

import { fail, hasCode, StatusCode } from "@quorate/base";
import { checkRoot, type MemberBehavior, memberBehavior, storageVersionOf } from "@quorate/machine";
import {
  AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  type AlarmResponse,
  AlarmType,
  type DefragmentRequest,
  type DefragmentResponse,
  DowngradeAction,
  type DowngradeRequest,
  type DowngradeResponse,
  type HashKVRequest,
  type HashKVResponse,
  type HashRequest,
  type HashResponse,
  MaintenanceService as MaintenanceMethods,
  type MoveLeaderRequest,
  type MoveLeaderResponse,
  newAlarmResponse,
  newDefragmentResponse,
  newDowngradeResponse,
  newHashKVResponse,
  newMoveLeaderResponse,
  newStatusResponse,
  type StatusResponse,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { passes } from "../call/checks.ts";
import { newHeader } from "../call/header.ts";
import { historyIdFor, mustAwaitHistory } from "../call/history.ts";
import { failCall, failCallAs, statusOf } from "../call/statuses.ts";
import type { EtcdServer, Failed } from "../etcd-server.ts";
import { isLearner, isReplica, type MethodRegistry } from "../gates/method-registry.ts";
import type { HealthService } from "../health/health-service.ts";
import { METHODS } from "../methods.ts";
import {
  type DowngradeDecision,
  parseTargetVersion,
  refuseTarget,
  validateCancel,
  validateEnable,
} from "./downgrade.ts";
import { type HashKvResult, hashKv } from "./hash.ts";
import { type Digest, type SnapshotCall, sendSnapshot } from "./snapshot.ts";

export type MaintenanceDeps = {
  readonly newSha256: () => Digest;
  /** Set to NOT_SERVING during a defragmentation. Undefined if the member keeps serving. */
  readonly health: Pick<HealthService, "setServing"> | undefined;
};

export class MaintenanceService {
  readonly #server: EtcdServer;
  readonly #deps: MaintenanceDeps;
  readonly #behavior: MemberBehavior;
  /** The Defragment calls that have no response yet. */
  #defragmentCalls = 0;

  constructor(server: EtcdServer, deps: MaintenanceDeps) {
    this.#server = server;
    this.#deps = deps;
    this.#behavior = memberBehavior(server.version);
  }

  register(registry: MethodRegistry): void {
    registry
      .unary(MaintenanceMethods.alarm, METHODS.maintenance.alarm, (request, call) => this.#alarm(request, call))
      .unary(MaintenanceMethods.status, METHODS.maintenance.status, ({ history }, call) => {
        if (mustAwaitHistory(this.#server, history)) return failCall(call, "HistoryPending");
        const historyId = historyIdFor(this.#server, history);
        const hasStartedEmpty = historyId !== 0n && this.#server.history?.hasStartedEmpty === true;
        const historyCopy = historyId === 0n ? undefined : this.#server.history?.copy;
        call.respond({ ...this.#status(), historyId, hasStartedEmpty, historyCopy });
      })
      .unary(MaintenanceMethods.defragment, METHODS.maintenance.defragment, (_request, call) => this.#defragment(call))
      .unary(MaintenanceMethods.hash, METHODS.maintenance.hash, (_request, call) => this.#hash(call))
      .unary(MaintenanceMethods.hashKV, METHODS.maintenance.hashKV, (request, call) => this.#hashKv(request, call))
      .unary(MaintenanceMethods.snapshot, METHODS.maintenance.snapshot, (_request, call) => this.#snapshot(call))
      .unary(MaintenanceMethods.moveLeader, METHODS.maintenance.moveLeader, (request, call) =>
        this.#moveLeader(request, call),
      )
      .unary(MaintenanceMethods.downgrade, METHODS.maintenance.downgrade, (request, call) =>
        this.#downgrade(request, call),
      );
  }

  /** Fails the call with the message of an unexpected error. */
  #failBy<Req, Res>(call: Call<Req, Res>): Failed {
    return (error) => {
      if (hasCode(error, "Stopped")) failCall(call, "Stopped");
      else call.fail(StatusCode.Unknown, error instanceof Error ? error.message : String(error));
      this.#server.noteFailure?.(error);
    };
  }

  #defragment(call: Call<DefragmentRequest, DefragmentResponse>): void {
    const { health } = this.#deps;
    const failed = this.#failBy(call);
    const finish = (): void => {
      if (--this.#defragmentCalls === 0) health?.setServing(true);
    };
    if (this.#defragmentCalls++ === 0) health?.setServing(false);
    this.#server.defragment(
      () => {
        finish();
        call.respond(newDefragmentResponse());
      },
      (error) => {
        finish();
        failed(error);
      },
    );
  }

  #alarm(request: AlarmRequest, call: Call<AlarmRequest, AlarmResponse>): void {
    const { auth } = this.#server.machine.parts;
    // Every user may list alarms, but only root may change them.
    const isChange = request.action !== AlarmAction.GET;
    if (isChange && !passes(call, () => checkRoot({ auth }, call.client.caller))) return;
    this.#server.propose(call.client.caller, { kind: "alarm", value: request }, (settled) => {
      if (settled.kind === "failed") return failCall(call, settled.code);
      if (settled.kind !== "alarm") fail(`an alarm was settled as ${settled.kind}`);
      const header = newHeader(this.#server, settled.revision);
      call.respond(newAlarmResponse({ header, alarms: [...settled.alarms] }));
    });
  }

  #status(): StatusResponse {
    const server = this.#server;
    const { raft, limits, backendSize } = server;
    const { store, alarms, cluster } = server.machine.parts;
    const padding = this.#behavior.padsAlarmText ? " " : "";
    const errors = alarms.list().map((alarm) => describeAlarm(alarm) + padding);
    if (raft.lead === 0n) errors.unshift(statusOf("NoLeader").message);
    const downgradeInfo = { enabled: cluster.downgradeTo !== undefined, targetVersion: cluster.downgradeTo ?? "" };
    return newStatusResponse({
      header: newHeader(server, store.currentRev),
      version: server.version,
      dbSize: backendSize.sizeBytes,
      dbSizeInUse: backendSize.sizeInUseBytes,
      leader: raft.lead,
      raftIndex: raft.commitIndex,
      raftTerm: raft.term,
      raftAppliedIndex: raft.appliedIndex,
      errors,
      isLearner: isLearner(server),
      isReplica: isReplica(server),
      storageVersion: this.#storageVersion(),
      // -1 means that there is no quota, as in --quota-backend-bytes.
      dbSizeQuota: Number.isFinite(limits.quotaBytes) ? limits.quotaBytes : -1,
      downgradeInfo: this.#behavior.reportsDowngrade ? downgradeInfo : undefined,
    });
  }

  #hash(call: Call<HashRequest, HashResponse>): void {
    const { currentRev } = this.#server.machine.parts.store;
    this.#server.hashBackend(({ hash }) => {
      call.respond({ header: newHeader(this.#server, currentRev), hash });
    }, this.#failBy(call));
  }

  #hashKv({ revision }: HashKVRequest, call: Call<HashKVRequest, HashKVResponse>): void {
    const onHashed = (result: HashKvResult): void => {
      if (result.kind === "failed") return failCall(call, result.code);
      const { hash, compactRevision, hashRevision, currentRevision } = result;
      const header = newHeader(this.#server, currentRevision);
      const response = newHashKVResponse({ header, hash, compactRevision });
      call.respond(this.#behavior.reportsHashRevision ? { ...response, hashRevision } : response);
    };
    hashKv(this.#server, revision, onHashed, this.#failBy(call));
  }

  #snapshot(call: SnapshotCall): void {
    const sum = this.#deps.newSha256();
    const version = this.#behavior.reportsStorageVersion ? this.#storageVersion() : "";
    sendSnapshot(call, this.#server, { sum, version, failed: this.#failBy(call) });
  }

  #moveLeader({ targetID }: MoveLeaderRequest, call: Call<MoveLeaderRequest, MoveLeaderResponse>): void {
    const { raft, memberId, machine } = this.#server;
    if (!raft.isLeader) return failCall(call, "NotLeader");
    const target = machine.parts.cluster.members.get(targetID);
    if (target === undefined || target.isLearner) return failCall(call, "BadLeaderTransferee");
    if (targetID === memberId) return call.respond(newMoveLeaderResponse());
    this.#server.moveLeader(targetID, (failure) => {
      if (failure === undefined) call.respond(newMoveLeaderResponse());
      else failCall(call, failure);
    });
  }

  #downgrade(request: DowngradeRequest, call: Call<DowngradeRequest, DowngradeResponse>): void {
    const { VALIDATE, ENABLE, CANCEL } = DowngradeAction;
    const { action, version } = request;
    if (action === CANCEL) {
      const decision = validateCancel(this.#downgradeState(), this.#behavior.cancelsAbsentDowngrade);
      if (decision.kind === "fine") this.#respondToDowngrade(call);
      else this.#execute(decision, call);
      return;
    }
    if (action !== VALIDATE && action !== ENABLE) return failCall(call, "UnknownMethod");
    const target = parseTargetVersion(version);
    if (target === undefined) return failCall(call, "WrongDowngradeVersion");
    this.#server.confirmRead((failure) => {
      if (failure !== undefined) return failCall(call, failure);
      const state = this.#downgradeState();
      if (action === ENABLE) return this.#execute(validateEnable(target, state), call);
      const code = refuseTarget(target, state);
      if (code === undefined) this.#respondToDowngrade(call);
      else failCallAs(this.#server.version, call, code);
    });
  }

  #execute(decision: DowngradeDecision, call: Call<DowngradeRequest, DowngradeResponse>): void {
    if (decision.kind === "refused") return failCallAs(this.#server.version, call, decision.code);
    this.#server.propose(call.client.caller, { kind: "downgradeInfoSet", value: decision.request }, (settled) => {
      if (settled.kind === "failed") failCall(call, settled.code);
      else this.#respondToDowngrade(call);
    });
  }

  #respondToDowngrade(call: Call<DowngradeRequest, DowngradeResponse>): void {
    const { store, cluster } = this.#server.machine.parts;
    const header = newHeader(this.#server, store.currentRev);
    const full = cluster.version ?? "";
    const version = this.#behavior.omitsDowngradePatch ? full.replace(/\.\d+$/, "") : full;
    call.respond(newDowngradeResponse({ header, version }));
  }

  #downgradeState(): { readonly clusterVersion: string | undefined; readonly target: string | undefined } {
    const { cluster } = this.#server.machine.parts;
    return { clusterVersion: cluster.version, target: cluster.downgradeTo };
  }

  #storageVersion(): string {
    return storageVersionOf(this.#server.machine.parts.cluster.version) ?? "";
  }
}

/** Formats an alarm in the compact text format of Go's protobuf library, as etcd does. */
function describeAlarm({ memberID, alarm }: AlarmMember): string {
  const fields = memberID === 0n ? [] : [`memberID:${memberID}`];
  if (alarm !== AlarmType.NONE) fields.push(`alarm:${alarm === AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT"}`);
  return fields.join(" ");
}
