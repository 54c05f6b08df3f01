/**
 * A model of a cluster for the fault `restoreFrom`, without raft: it has a leader and accepts writes whenever most of
 * its members run. It produces the responses that a member without data can get from it.
 */
import { formatProgressReport, type PeerResponse, PROGRESS_REPORT_PATH, type RestorePlan } from "@quorate/control";
import { type ClusterMember, formatMember, newMember } from "@quorate/machine";
import { encodeUtf8 } from "@quorate/proto";
import type { SavedHistory } from "./restore-from-backup.ts";

const NO_ACKS = { voteTerm: 0, vote: 0n, acknowledgedTerm: 0, acknowledgedIndex: 0, ledCommit: 0 };

export class ModelCluster {
  /** Undefined if it started empty. */
  readonly plan: RestorePlan | undefined;
  /** By slot. A member has a name once it has served. */
  readonly members: ClusterMember[];
  /** The slots whose member runs. */
  readonly running: Set<number> = new Set();
  revision: number;
  hasLed = false;
  saved: SavedHistory | undefined;

  constructor(ids: readonly bigint[], plan: RestorePlan | undefined) {
    this.plan = plan;
    this.members = ids.map((id, slot) => newMember({ id, peerUrls: [String(slot)] }));
    this.revision = plan?.startRevision ?? 1;
  }

  get hasQuorum(): boolean {
    return 2 * this.running.size > this.members.length;
  }

  write(revisions: number): void {
    if (!this.hasQuorum) return;
    this.hasLed = true;
    this.revision += revisions;
    for (const slot of this.running) this.publish(slot);
  }

  publish(slot: number, id: bigint = this.members[slot]!.id): void {
    this.members[slot] = newMember({ id, peerUrls: [String(slot)], name: `m${slot}` });
  }

  servePeer(path: string): PeerResponse {
    const ok = (text: string): PeerResponse => ({ status: 200, body: encodeUtf8(text) });
    if (path === "/members") return ok(`[${this.members.map((member) => formatMember(member)).join(",")}]`);
    if (!path.startsWith(PROGRESS_REPORT_PATH)) return { status: 404, body: encodeUtf8("") };
    const lastIndex = this.members.length + (this.hasLed ? 1 : 0);
    return ok(formatProgressReport({ ...NO_ACKS, lastIndex, isRestored: this.plan !== undefined }));
  }
}
