/**
 * Holds a running member's history record, and tracks how durable the history ID is. The ID passes through these stages
 * in order, and never goes back:
 *
 *     stage      meaning                                       the ID is shown to
 *     missing    The record has no ID.                         nobody
 *     known      The member has adopted or generated an ID.    peers
 *     stored     The ID is on this member's disk.              peers, which record that this member has stored it
 *     confirmed  A majority of the voters has stored the ID.   peers and clients
 */
import { assert } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import { formatLabel, type HistoryLabel } from "./label.ts";
import type { HistoryRecord, KnownHistory } from "./record.ts";

type Stage = "missing" | "known" | "stored" | "confirmed";
/** Whether the record on disk is up to date. Only one write runs at a time, so writes cannot be reordered. */
type DiskState = "current" | "outdated" | "writing";

export class OwnHistory {
  #stage: Stage;
  #disk: DiskState = "current";
  #label: HistoryLabel;
  /** This is always `formatLabel(#label)`. It is cached because every request to a peer carries it. */
  #header: string;

  /** @param label The member's IDs, and the history record that was read from its disk. */
  constructor(label: HistoryLabel) {
    this.#stage = label.history.kind === "known" ? "stored" : "missing";
    this.#label = label;
    this.#header = formatLabel(label);
  }

  get stage(): Stage {
    return this.#stage;
  }

  get isStored(): boolean {
    return this.#stage === "stored" || this.#stage === "confirmed";
  }

  get label(): HistoryLabel {
    return this.#label;
  }

  get header(): string {
    return this.#header;
  }

  /**
   * Replaces the record, either to set the history ID for the first time or to update which peers have stored the ID.
   */
  set(history: KnownHistory): void {
    const old = this.#label.history;
    assert(old.kind !== "known" || old.id === history.id, "a member never replaces its history ID");
    this.#label = { ...this.#label, history };
    this.#header = formatLabel(this.#label);
    if (this.#stage === "missing") this.#stage = "known";
    if (this.#disk === "current") this.#disk = "outdated";
  }

  /** Returns the record if it must be written now. The caller then reports the result to `endWrite`. */
  beginWrite(): HistoryRecord | undefined {
    if (this.#disk !== "outdated") return undefined;
    this.#disk = "writing";
    return this.#label.history;
  }

  endWrite(written: HistoryRecord, isSaved: boolean): void {
    this.#disk = isSaved && written === this.#label.history ? "current" : "outdated";
    if (isSaved && this.#stage === "known") this.#stage = "stored";
  }

  /**
   * Marks the history ID as confirmed if a majority of the voters has stored it. Membership changes do not undo that.
   */
  confirmAmong(members: readonly ClusterMember[]): void {
    const { history, memberId } = this.#label;
    assert(this.#stage === "stored" && history.kind === "known", "only a stored ID can be confirmed");
    const voters = members.filter(({ isLearner }) => !isLearner);
    const holders = voters.filter(({ id }) => id === memberId || history.holders.includes(id));
    if (2 * holders.length > voters.length) this.#stage = "confirmed";
  }
}
