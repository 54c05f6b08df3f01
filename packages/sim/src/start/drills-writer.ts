/** A model of `backup run` for the drills. Control makes every decision; the files and the locks are modelled. */
import type { Prng } from "@quorate/base";
import {
  type ObservedCluster,
  type SavedHistory,
  standingOf,
  WriterAdmission,
  type WriterVerdict,
} from "@quorate/control";

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export type DrillCluster = Mutable<ObservedCluster> & { isUp: boolean; readonly isIdle: boolean };

export type DrillHistory = Mutable<SavedHistory> & {
  readonly cluster: DrillCluster;
  holder: DrillWriter | undefined;
  /** Says when its lock was taken or a file was added, in true time. */
  activeMs: number;
};

/** Holds what a writer can reach. The methods also tell the checker. */
export type DrillLocation = {
  readonly nowMs: number;
  readonly random: Prng;
  readonly histories: readonly DrillHistory[];
  begin(writer: DrillWriter, verdict: WriterVerdict & { readonly kind: "begin" }): void;
  /** Stores an answer that the cluster gave at `atMs`, in true time. */
  upload(history: DrillHistory, revision: number, atMs: number, skewMs: number): void;
  removeBefore(history: DrillHistory): void;
  refused(writer: DrillWriter, verdict: WriterVerdict): void;
};

export const WRITE_INTERVAL_MS = 4_000;
const SILENCE_MS = 13_000;

export class DrillWriter {
  /** The cluster at its endpoints changes with a recovery in place. */
  cluster: DrillCluster;
  /** The flag stays through restarts, as in a manifest. */
  takeOver: string | undefined;
  readonly skewMs: number;
  readonly #location: DrillLocation;
  /** Is undefined while the process is down. */
  #admission: WriterAdmission | undefined;
  #held: DrillHistory | undefined;
  #pending: { readonly revision: number; readonly atMs: number } | undefined;

  constructor(location: DrillLocation, cluster: DrillCluster, skewMs: number) {
    this.#location = location;
    this.cluster = cluster;
    this.skewMs = skewMs;
  }

  start(): void {
    this.#admission ??= new WriterAdmission({ writeIntervalMs: WRITE_INTERVAL_MS, takeOver: this.takeOver });
  }

  /** A killed writer leaves its lock behind, and loses what it has not uploaded. */
  stop(isKilled: boolean): void {
    if (!isKilled) this.#leave();
    this.#admission = this.#held = this.#pending = undefined;
  }

  /** Does the work of one write interval. An answer is uploaded one interval later, even if the cluster is gone. */
  step(): void {
    const [admission, held, location] = [this.#admission, this.#held, this.#location];
    if (admission === undefined) return;
    if (held === undefined) return this.#decide(admission);
    if (held.holder !== this || held.cluster !== this.cluster || !location.histories.includes(held))
      return this.#leave();
    const wasInterrupted = this.#pending === undefined;
    this.#flush();
    if (this.cluster.isUp) {
      // The first answer after an interruption does not wait for the interval.
      if (wasInterrupted) location.upload(held, this.cluster.revision, location.nowMs, this.skewMs);
      this.#pending = { revision: this.cluster.revision, atMs: location.nowMs };
      admission.followed(held.history);
    }
    const standing = standingOf(held.history, location.histories);
    if (standing === "ended") return this.#leave();
    const coversRetention = held.firstRevision !== undefined && location.random.chance(0.03);
    if (standing === "sole" && coversRetention) location.removeBefore(held);
  }

  #decide(admission: WriterAdmission): void {
    const { histories, nowMs } = this.#location;
    if (!this.cluster.isUp) return;
    const verdict = admission.judge({ ...this.cluster }, histories, nowMs + this.skewMs);
    if (verdict.kind !== "continue" && verdict.kind !== "begin") return this.#location.refused(this, verdict);
    const name = verdict.kind === "begin" ? verdict.awaits : verdict.history;
    const locked = histories.find(({ history }) => history === name);
    if (locked?.holder !== undefined && nowMs - locked.activeMs < SILENCE_MS) return;
    if (locked !== undefined) [locked.holder, locked.activeMs] = [verdict.kind === "begin" ? undefined : this, nowMs];
    if (verdict.kind === "begin") this.#location.begin(this, verdict);
    else this.#held = locked;
  }

  #flush(): void {
    const [held, pending] = [this.#held, this.#pending];
    if (held?.holder === this && pending) this.#location.upload(held, pending.revision, pending.atMs, this.skewMs);
    this.#pending = undefined;
  }

  #leave(): void {
    this.#flush();
    if (this.#held?.holder === this) this.#held.holder = undefined;
    this.#held = undefined;
  }
}
