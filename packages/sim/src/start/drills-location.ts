/**
 * The backup location of the drills, and the checker of rule C34. The checker knows the true time of every answer and
 * which cluster is a copy of which, and never reads what control has recorded.
 */
import type { Prng } from "@quorate/base";
import { LATE_UPLOAD_MS, type Lineage, type WriterVerdict } from "@quorate/control";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import {
  type DrillCluster,
  type DrillHistory,
  type DrillLocation,
  type DrillWriter,
  WRITE_INTERVAL_MS,
} from "./drills-writer.ts";

/** The drills start on 2027-01-01. */
const START_MS = 1_798_761_600_000;

type Copy = { readonly original: DrillCluster; readonly atMs: number };

export class CheckedLocation implements DrillLocation {
  nowMs: number = START_MS;
  readonly random: Prng;
  histories: DrillHistory[] = [];
  /** An operator has just given --take-over to this cluster. */
  chosen: DrillCluster | undefined;
  /** If clocks differ, an answer this soon after a restore may pass for a late upload. */
  readonly #marginMs: number;
  readonly #copies = new Map<DrillCluster, Copy>();
  readonly #answeredMs = new Map<DrillCluster, number>();
  /** Says when a copy of each cluster last began a history. */
  readonly #succeededMs = new Map<DrillCluster, number>();
  readonly #begun = new Set<DrillCluster>();
  readonly #dismissed = new Set<DrillCluster>();
  #takenOverMs = 0;
  #count = 0;

  constructor(random: Prng, doClocksAgree: boolean) {
    this.random = random;
    this.#marginMs = doClocksAgree ? 0 : LATE_UPLOAD_MS + WRITE_INTERVAL_MS;
  }

  add(cluster: DrillCluster, lineage: Lineage | undefined): void {
    const { clusterId, historyId, peerUrls } = cluster;
    const identity = { history: `h${this.#count++}`, clusterId, historyId, peerUrls, lineage };
    const files = { firstRevision: undefined, lastRevision: 0, answeredMs: 0 };
    this.histories.unshift({ ...identity, ...files, cluster, holder: undefined, activeMs: 0 });
    this.#begun.add(cluster);
  }

  copied(copy: DrillCluster, original: DrillCluster): void {
    this.#copies.set(copy, { original, atMs: this.nowMs });
  }

  begin({ cluster }: DrillWriter, { lineage }: WriterVerdict & { readonly kind: "begin" }): void {
    const copy = this.#copies.get(cluster);
    if (cluster === this.chosen) {
      for (const other of this.#begun) if (other !== cluster) this.#dismissed.add(other);
      this.#dismissed.delete(cluster);
      [this.chosen, this.#takenOverMs] = [undefined, this.nowMs];
    } else if (copy !== undefined && !this.#begun.has(cluster)) {
      // A history may have been removed with answers that passed for a late upload, so two margins add up.
      const margins = this.histories.some((one) => one.cluster === copy.original && one.lastRevision > 0) ? 1 : 2;
      if (this.#hasAnswered(copy.original, copy.atMs + margins * this.#marginMs))
        throw new RuleBroken("C34 fork writes", `${nameOf(cluster)} begins a history beside ${nameOf(copy.original)}`);
      this.#succeededMs.set(copy.original, this.nowMs);
    }
    this.add(cluster, lineage);
  }

  upload(history: DrillHistory, revision: number, atMs: number, skewMs: number): void {
    if (!this.histories.includes(history)) return;
    [history.lastRevision, history.answeredMs, history.activeMs] = [revision, atMs + skewMs, this.nowMs];
    if (this.random.chance(0.5)) history.firstRevision ??= revision;
    this.#answeredMs.set(history.cluster, atMs);
  }

  removeBefore(history: DrillHistory): void {
    this.checkAlone(history, "C34 deletes in doubt");
    this.histories.length = this.histories.indexOf(history) + 1;
  }

  refused({ cluster }: DrillWriter, { kind }: WriterVerdict): void {
    const copy = this.#copies.get(cluster);
    if (this.#dismissed.has(cluster)) return;
    const isNewCopy = copy !== undefined && !this.#answeredMs.has(cluster);
    if (isNewCopy && (this.#hasAnswered(copy.original, copy.atMs) || this.#takenOverMs >= copy.atMs)) return;
    throw new RuleBroken("C34 not saved", `${nameOf(cluster)} is refused as ${kind}, although it is no fork`);
  }

  /** Checks that every other cluster with saved data was dismissed, or has been silent since a copy succeeded it. */
  checkAlone(own: DrillHistory, rule: string): void {
    const claims = ({ cluster, lastRevision }: DrillHistory): boolean =>
      cluster !== own.cluster &&
      lastRevision > 0 &&
      !this.#dismissed.has(cluster) &&
      this.#hasAnswered(cluster, (this.#succeededMs.get(cluster) ?? 0) + this.#marginMs);
    const rival = this.histories.find(claims);
    if (rival !== undefined)
      throw new RuleBroken(rule, `${own.history} counts as the only history, beside ${rival.history}`);
  }

  #hasAnswered(cluster: DrillCluster, sinceMs: number): boolean {
    return (this.#answeredMs.get(cluster) ?? 0) > sinceMs;
  }
}

function nameOf({ historyId }: DrillCluster): string {
  return `cluster ${historyId}`;
}
