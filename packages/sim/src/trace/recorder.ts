/**
 * Keeps what the timeline page needs of a run that may be much longer than a page can hold: the latest events of every
 * kind, and the important ones (roles, crashes, cuts, violations, ...) from its beginning. Both are bounded; it counts
 * what it drops.
 */
import type { TraceEvent, TraceKind, TraceSink } from "./trace-event.ts";

/** Rare events, without which the timeline would mislead. */
const IMPORTANT: ReadonlySet<TraceKind> = new Set<TraceKind>([
  "role",
  "install",
  "damage",
  "start",
  "crash",
  "stop",
  "pause",
  "resume",
  "clock",
  "slow",
  "fast",
  "cut",
  "join",
  "clog",
  "reset",
  "member",
  "phase",
  "violation",
]);

export type RecorderLimits = {
  /** Events of the ordinary kinds. */
  readonly maxOrdinary: number;
  /** Events of the important kinds. */
  readonly maxImportant: number;
};

/** About what a browser draws smoothly. */
const DEFAULT_LIMITS: RecorderLimits = { maxOrdinary: 50_000, maxImportant: 20_000 };

export class TraceRecorder implements TraceSink {
  readonly active = true;
  readonly #limits: RecorderLimits;
  #ordinary: Kept[] = [];
  #important: Kept[] = [];
  #count = 0;

  constructor(limits: RecorderLimits = DEFAULT_LIMITS) {
    this.#limits = limits;
  }

  emit(event: TraceEvent): void {
    const isImportant = IMPORTANT.has(event.kind);
    const kept = isImportant ? this.#important : this.#ordinary;
    kept.push({ order: this.#count++, event });
    // Trims in batches, because it copies the array.
    if (kept.length > 2 * (isImportant ? this.#limits.maxImportant : this.#limits.maxOrdinary)) this.#trim();
  }

  /** The number of dropped events. */
  get dropped(): number {
    this.#trim();
    return this.#count - this.#ordinary.length - this.#important.length;
  }

  /** What was kept, in the order in which it happened. */
  events(): TraceEvent[] {
    this.#trim();
    const all = [...this.#ordinary, ...this.#important];
    return all.sort((a, b) => a.order - b.order).map(({ event }) => event);
  }

  #trim(): void {
    this.#ordinary = latest(this.#ordinary, this.#limits.maxOrdinary);
    this.#important = latest(this.#important, this.#limits.maxImportant);
  }
}

type Kept = { readonly order: number; readonly event: TraceEvent };

function latest(kept: Kept[], most: number): Kept[] {
  return kept.length <= most ? kept : kept.slice(kept.length - most);
}
