/**
 * Holds a running member's history record, and tracks how safe its history ID is. The ID only moves down this table.
 *
 *     stage      from when                                     the ID is shown to
 *     missing    the start, if the record has no ID            nobody
 *     known      a claim has taken it from a peer or drawn it  peers
 *     stored     the record is on this member's disk           peers, which now count this member as a holder
 *     confirmed  a majority of the voters has stored it        peers and clients
 */
import { assert } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import { formatLabel, type HistoryLabel } from "./label.ts";
import type { HistoryRecord, KnownHistory } from "./record.ts";

type Stage = "missing" | "known" | "stored" | "confirmed";
/** At most one write is in progress, so an older record never overwrites a newer one. */
type DiskState = "current" | "outdated" | "writing";

export class OwnHistory {
  #stage: Stage;
  #disk: DiskState = "current";
  #label: HistoryLabel;
  /** This is always `formatLabel(#label)`. It is cached because every request to a peer carries it. */
  #header: string;

  /**
   * @param label The member's label, with the history record that is on disk.
   */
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

  /** Sets the first record with an ID, or updates the list of the peers that hold that ID. */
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

  /** Confirms a stored ID if a majority of the voters holds it. It stays confirmed when the membership changes. */
  confirmAmong(members: readonly ClusterMember[]): void {
    const { history, memberId } = this.#label;
    assert(this.#stage === "stored" && history.kind === "known", "only a stored ID can be confirmed");
    const voters = members.filter(({ isLearner }) => !isLearner);
    const holders = voters.filter(({ id }) => id === memberId || history.holders.includes(id));
    if (2 * holders.length > voters.length) this.#stage = "confirmed";
  }
}
