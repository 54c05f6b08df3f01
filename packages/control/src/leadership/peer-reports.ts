/** Polls the other voters for their delays and their fitness to lead, and keeps each voter's last response. */
import { assert } from "@quorate/base";
import { parseStatus } from "../peers/member-status.ts";
import type { LeaderPolicyDeps } from "./ports.ts";
import type { LeadershipReport } from "./report.ts";

/** A peer's report is used in decisions for this many polling intervals (`slotMs`). */
const FRESH_SLOTS = 3;
/** A decision waits for a peer's response for at most this many polling intervals (`slotMs`). */
const PATIENCE_SLOTS = 2;

type PeerState = {
  /** When the open request was sent. It is undefined while there is none. */
  requestedMs?: number | undefined;
  /** The last usable response. Its `report` is undefined if the peer runs etcd or an earlier release. */
  last?: {
    readonly report: LeadershipReport | undefined;
    readonly receivedMs: number;
    /** The raft term when the request was sent. `activeSince` identifies the connection to the peer at that time. */
    readonly term: number;
    readonly activeSince: number;
  };
};

export type PeerReportsDeps = Pick<LeaderPolicyDeps, "member" | "requestStatus"> & {
  readonly slotMs: number;
  readonly onResponse: (report: LeadershipReport | undefined, requestedMs: number) => void;
};

export class PeerReports {
  readonly #deps: PeerReportsDeps;
  /** Has one entry for each other voter, as of the last `updateVoters`. */
  readonly #peers = new Map<bigint, PeerState>();

  constructor(deps: PeerReportsDeps) {
    this.#deps = deps;
  }

  /** Adds and removes peers to match raft's current voters. */
  updateVoters(): void {
    const { memberId, raft } = this.#deps.member;
    const { voters } = raft.confState;
    for (const id of this.#peers.keys()) if (!voters.includes(id)) this.#peers.delete(id);
    for (const id of voters) if (id !== memberId && !this.#peers.has(id)) this.#peers.set(id, {});
  }

  requestAll(): void {
    this.#requestWhere(() => true);
  }

  /**
   * Requests reports from peers that have not responded in this term and on their current connection. Once is enough to
   * learn a peer's priority, which changes only with a restart.
   */
  requestUnknown(): void {
    const { term } = this.#deps.member.raft;
    this.#requestWhere(({ last }, activeSince) => last?.term !== term || last.activeSince !== activeSince);
  }

  /** The last report of a peer, however old. */
  lastOf(id: bigint): LeadershipReport | undefined {
    return this.#peers.get(id)?.last?.report;
  }

  /** Returns the reports that are recent enough for a decision, or undefined while a response is still expected. */
  fresh(): Map<bigint, LeadershipReport> | undefined {
    const { member, slotMs } = this.#deps;
    const nowMs = member.now();
    const reports = new Map<bigint, LeadershipReport>();
    for (const [id, { last, requestedMs }] of this.#peers) {
      if (last !== undefined && nowMs - last.receivedMs < FRESH_SLOTS * slotMs) {
        if (last.report !== undefined) reports.set(id, last.report);
      } else if (requestedMs !== undefined && nowMs - requestedMs < PATIENCE_SLOTS * slotMs) return undefined;
    }
    return reports;
  }

  #requestWhere(isWanted: (peer: PeerState, activeSince: number) => boolean): void {
    const { member } = this.#deps;
    const due: [id: bigint, peer: PeerState, activeSince: number][] = [];
    for (const [id, peer] of this.#peers) {
      const activeSince = member.activeSince(id);
      if (activeSince === undefined || peer.requestedMs !== undefined || !isWanted(peer, activeSince)) continue;
      peer.requestedMs = member.now();
      due.push([id, peer, activeSince]);
    }
    // Mark all requests as pending before sending any. Otherwise a synchronous response could trigger a decision that
    // does not wait for the other peers.
    for (const request of due) this.#request(...request);
  }

  #request(id: bigint, peer: PeerState, activeSince: number): void {
    const { member, requestStatus, onResponse } = this.#deps;
    const { term } = member.raft;
    assert(peer.requestedMs !== undefined, "a request is marked as open before it is sent");
    const requestedMs = member.now();
    requestStatus(id, (response) => {
      peer.requestedMs = undefined;
      const status = parseStatus(response);
      const report = status?.leadership;
      if (status !== undefined) peer.last = { report, receivedMs: member.now(), term, activeSince };
      onResponse(report, requestedMs);
    });
  }
}
