/**
 * Decides when a running member stops for a repair, which replaces its backend with a copy from a healthy peer (the
 * source). This file also serves the endpoints that peers use for their own repairs. The repair itself is in
 * procedure.ts.
 *
 * A member does not vote during its repair, so stopping at the first sign of damage could cost the quorum. If the
 * member can still run, it waits until a source is available and no other voter is repairing. If a peer reports that
 * this member's data differs, the member first repeats the comparison itself.
 *
 * The member reports its health to its peers:
 *
 *     from     to         when
 *     healthy  damaged    The backend reports damage, or a CORRUPT alarm names this member or the whole cluster.
 *     damaged  healthy    A snapshot from the leader has replaced the damaged data, and no such alarm is left.
 *     damaged  repairing  The damage is fatal, or a source is available and no other voter is repairing.
 *     any      repairing  The member's own comparison shows that its data differs from the majority's.
 *
 * Only a healthy member sends snapshots for repairs. `RepairMode` selects which causes may start a repair.
 */
import type { EtcdServer } from "@quorate/api";
import { assert, type Cancel, decodeUtf8, type HostBackend, idFromHex, idToHex, messageOf } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import { AlarmType, type Message } from "@quorate/proto";
import { type CheckerDeps, type Comparison, describeMismatch, hashTogether } from "../corruption/comparison.ts";
import { corruptMembers, WHOLE_CLUSTER } from "../corruption/verdict.ts";
import type { HistoryLabel } from "../history/label.ts";
import { fieldsOf, wholeOf } from "./json-fields.ts";
import {
  CHECK_PATH,
  type ListedMember,
  REPAIR_PATH,
  type RepairHttpRequest,
  type RepairHttpResponse,
  type RepairState,
  repairSnapshotMessage,
  SNAPSHOT_REQUEST_PATH,
  stateResponse,
} from "./protocol.ts";
import type { RepairMode, RepairRequest } from "./record.ts";
import { askPeers, mayHaveSource } from "./source.ts";

const MAX_CHECKS = 5;
const ACCEPTED: RepairHttpResponse = { status: 202, body: "{}" };

export type RepairMonitorDeps = CheckerDeps & {
  readonly server: EtcdServer & { readonly backend: Pick<HostBackend, "committed" | "requestCommit"> };
  readonly history: () => HistoryLabel;
  /** Sends this message with an image of the backend, in the same way as a raft snapshot. */
  readonly sendSnapshot: (message: Message) => void;
  /** The member must transfer its leadership, stop, and be repaired. Called once at most. */
  readonly begin: (request: RepairRequest, error?: unknown) => void;
};

export class RepairMonitor {
  readonly mode: RepairMode;
  readonly #deps: RepairMonitorDeps;
  /**
   * The state machine in which damage was found. A snapshot from the leader installs a new state machine, so the member
   * is damaged only while this is still `server.machine`.
   */
  #damaged: Machine | undefined;
  /** `deps.begin` has been called. It stays true, because the repaired member gets a new monitor. */
  #hasBegun = false;
  /** After `stop`, no repair begins and the responses of peers are dropped. */
  #isStopped = false;
  /** True while a hash comparison with the peers runs or waits for a retry. Calls of `check` are ignored meanwhile. */
  #isChecking = false;
  /** Cancels the latest timer for repeating a comparison. */
  #cancelCheck: Cancel | undefined;
  /** Cancels the timer for the next search for a healthy peer to copy from. */
  #cancelWait: Cancel | undefined;
  /** When each member was last sent a snapshot. */
  readonly #sentMs = new Map<bigint, number>();

  constructor(mode: RepairMode, deps: RepairMonitorDeps) {
    this.mode = mode;
    // Drop the responses of peers after `stop`, because their handlers would use a store that may be closed.
    this.#deps = { ...deps, get: (request, done) => deps.get(request, (reply) => this.#isStopped || done(reply)) };
  }

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** Whether damage was found in the data that the member is using. */
  get isDamaged(): boolean {
    return this.#damaged === this.#deps.server.machine;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelCheck?.();
    this.#cancelWait?.();
  }

  /**
   * Takes a report of damage in the backend. Returns true if the member is stopping for a repair.
   * @param isFatal The member cannot continue. Otherwise it keeps its place in the quorum until a repair is possible.
   */
  damaged(error: unknown, isFatal: boolean): boolean {
    const { server, logger } = this.#deps;
    const isNew = this.#damaged !== server.machine;
    this.#damaged = server.machine;
    // A repair needs a peer to copy from. After fatal damage, only peers that have already started count. Otherwise any
    // listed peer counts, because this member can keep running until that peer starts.
    const hasPeers = isFatal ? this.#peers.length > 0 : server.machine.parts.cluster.members.size > 1;
    if (this.mode === "off" || !hasPeers) return this.#hasBegun;
    if (isFatal) this.#begin({ cause: "damage", reason: messageOf(error) }, error);
    else if (isNew) {
      logger.error("found damage; a repair starts when a healthy member is available", { error: messageOf(error) });
      this.#awaitSource(error);
    }
    return this.#hasBegun;
  }

  /** Compares this member's data with the others', and begins a repair if it differs from a majority. */
  check(revision: number): void {
    if (this.mode !== "all" || this.#isChecking) return;
    this.#isChecking = true;
    this.#check(revision, 1);
  }

  /**
   * Compares hashes with the peers. It retries if a hash is missing, because the peer that requested the check may
   * still be starting.
   */
  #check(revision: number, attempt: number): void {
    const { server, logger } = this.#deps;
    assert(this.mode === "all", "only a member that repairs divergence checks itself");
    const { machine, timers, limits } = server;
    if (this.#isStopped) return;
    const finish = (isComplete: boolean, next = revision): void => {
      this.#isChecking = !isComplete && attempt < MAX_CHECKS && !this.#isStopped;
      if (this.#isChecking)
        this.#cancelCheck = timers.after(limits.electionTimeoutMs, () => this.#check(next, attempt + 1));
    };
    const compared = (comparison: Comparison | undefined): void => {
      if (comparison === undefined) return finish(false, 0);
      finish(comparison.isComplete);
      const corrupt = corruptMembers(comparison.hashes, machine.parts.cluster.list());
      if (server.machine !== machine || !corrupt.includes(server.memberId)) return;
      logger.error("this member's data differs from a majority's", describeMismatch(server, comparison));
      this.#begin({ cause: "divergence", reason: divergenceReason(server.memberId, comparison.revision) });
    };
    hashTogether(this.#deps, revision, compared, () => finish(true));
  }

  serve({ method, path, body }: RepairHttpRequest): RepairHttpResponse {
    if (![REPAIR_PATH, CHECK_PATH, SNAPSHOT_REQUEST_PATH].includes(path)) return refusal(404, "unknown path");
    if (method !== (path === REPAIR_PATH ? "GET" : "POST")) return refusal(405, "method not allowed");
    if (path === REPAIR_PATH) {
      // The caller may want to copy this member's backend. The copy is usable only if its committed index reaches the
      // start of the caller's log, so commit the backend now.
      this.#deps.server.backend.requestCommit();
      return stateResponse(this.#state);
    }
    const { clusterId, revision, to } = fieldsOf(decodeUtf8(body));
    if (clusterId !== idToHex(this.#deps.server.clusterId)) return refusal(412, "cluster ID mismatch");
    if (path === SNAPSHOT_REQUEST_PATH) return this.#sendSnapshot(idFromHex(String(to)));
    this.check(wholeOf(revision));
    return ACCEPTED;
  }

  get #peers(): ListedMember[] {
    return this.#members.filter(({ id }) => id !== this.#deps.server.memberId);
  }

  get #members(): ListedMember[] {
    const { machine, memberId } = this.#deps.server;
    const served = machine.parts.cluster
      .list()
      .filter(({ id, clientUrls }) => id === memberId || clientUrls.length > 0);
    return served.map(({ id, peerUrls, isLearner }) => ({ id, peerUrls, isLearner }));
  }

  get #health(): RepairState["health"] {
    const { machine, memberId } = this.#deps.server;
    if (this.#hasBegun) return "repairing";
    const blamed = machine.parts.alarms.list(AlarmType.CORRUPT).map(({ memberID }) => memberID);
    return this.#damaged === machine || blamed.includes(memberId) || blamed.includes(WHOLE_CLUSTER)
      ? "damaged"
      : "healthy";
  }

  get #state(): RepairState {
    const { clusterId, memberId: id, raft, backend, backendSize } = this.#deps.server;
    return {
      clusterId,
      id,
      health: this.#health,
      history: this.#deps.history().history,
      repairsDivergence: this.mode === "all",
      term: raft.term,
      storedIndex: backend.committed.index,
      sizeBytes: backendSize.sizeInUseBytes,
      members: this.#members,
    };
  }

  #sendSnapshot(to: bigint | undefined): RepairHttpResponse {
    const { server, sendSnapshot, logger } = this.#deps;
    const { members } = server.machine.parts.cluster;
    if (to === undefined || to === server.memberId || !members.has(to)) return refusal(403, "not a peer");
    if (this.#health !== "healthy" || this.#isStopped) return refusal(503, "this member is not healthy");
    const nowMs = server.now();
    for (const [id, ms] of this.#sentMs) if (nowMs - ms >= server.limits.electionTimeoutMs) this.#sentMs.delete(id);
    if (this.#sentMs.has(to)) return refusal(429, "a snapshot was sent a moment ago");
    this.#sentMs.set(to, nowMs);
    logger.info("sending a snapshot for a repair", { "remote-peer-id": idToHex(to) });
    sendSnapshot(repairSnapshotMessage(server.memberId, to));
    return ACCEPTED;
  }

  /**
   * Begins the repair once there is a healthy peer to copy from and, to keep the quorum, no other voter is repairing.
   */
  #awaitSource(error: unknown): void {
    const { server, get, history } = this.#deps;
    if (this.#isStopped || this.#damaged !== server.machine) return;
    askPeers({ get, clusterId: server.clusterId, label: history() }, this.#peers, (peers) => {
      const isTaken = peers.some(
        ({ isLearner, reply }) => !isLearner && typeof reply === "object" && reply.health === "repairing",
      );
      if (!isTaken && mayHaveSource(peers)) this.#begin({ cause: "damage", reason: messageOf(error) }, error);
      else this.#cancelWait = server.timers.after(server.limits.electionTimeoutMs, () => this.#awaitSource(error));
    });
  }

  #begin(request: RepairRequest, error?: unknown): void {
    if (this.#hasBegun || this.#isStopped) return;
    assert(this.mode !== "off", "no repair begins while repairs are off");
    this.#hasBegun = true;
    this.#deps.begin(request, error);
  }
}

export function divergenceReason(id: bigint, revision: number): string {
  return `${idToHex(id)} found data inconsistency with peers: at revision ${revision} a majority has other data`;
}

function refusal(status: number, message: string): RepairHttpResponse {
  return { status, body: JSON.stringify({ message }) };
}
