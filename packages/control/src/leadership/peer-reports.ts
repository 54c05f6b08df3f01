/** Requests the reports of the other voters, one request at a time for each, and keeps the last response. */
import type { LeaderPolicyDeps } from "./ports.ts";
import { type LeadershipReport, parseReport } from "./report.ts";

/** A report counts as evidence for this many slots. */
const FRESH_SLOTS = 3;
/** A peer that has not responded after this many slots delays no decision. */
const PATIENCE_SLOTS = 2;

type PeerState = {
  /** When the open request was sent. */
  requestedMs?: number | undefined;
  last?: {
    readonly report: LeadershipReport | undefined;
    readonly receivedMs: number;
    /** The term and the connection at the time of the request. */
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
  readonly #peers = new Map<bigint, PeerState>();

  constructor(deps: PeerReportsDeps) {
    this.#deps = deps;
  }

  /** Follows the membership. */
  updateVoters(): void {
    const { memberId, raft } = this.#deps.member;
    const { voters } = raft.confState;
    for (const id of this.#peers.keys()) if (!voters.includes(id)) this.#peers.delete(id);
    for (const id of voters) if (id !== memberId && !this.#peers.has(id)) this.#peers.set(id, {});
  }

  requestAll(): void {
    for (const [id, peer] of this.#peers) this.#request(id, peer);
  }

  /** Asks those that have not responded in this term and on this connection: a priority changes only with a restart. */
  requestUnknown(): void {
    const { member } = this.#deps;
    for (const [id, peer] of this.#peers) {
      const { last } = peer;
      if (last?.term !== member.raft.term || last.activeSince !== member.activeSince(id)) this.#request(id, peer);
    }
  }

  /** The last report of a peer, however old. */
  lastOf(id: bigint): LeadershipReport | undefined {
    return this.#peers.get(id)?.last?.report;
  }

  /** The reports that count as evidence; undefined while a missing one is likely to arrive. */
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

  #request(id: bigint, peer: PeerState): void {
    const { member, requestStatus, onResponse } = this.#deps;
    const activeSince = member.activeSince(id);
    if (activeSince === undefined || peer.requestedMs !== undefined) return;
    const { term } = member.raft;
    const requestedMs = member.now();
    peer.requestedMs = requestedMs;
    requestStatus(id, (response) => {
      peer.requestedMs = undefined;
      const parsed = parseReport(response);
      const report = parsed === "unsupported" ? undefined : parsed;
      if (parsed !== undefined) peer.last = { report, receivedMs: member.now(), term, activeSince };
      onResponse(report, requestedMs);
    });
  }
}
