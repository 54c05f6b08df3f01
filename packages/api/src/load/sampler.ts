/**
 * Chooses which of many small events are counted. At ordinary rates, every event is counted. At higher rates, the
 * sampler picks a fixed number of events per second, and a skipped event costs only one decrement. The gaps between
 * samples are random, because a fixed gap could always miss an event that recurs periodically.
 *
 * While events are being skipped, a timer adjusts the gap. When the load drops, full counting resumes within two
 * intervals of that timer.
 */
import { type Cancel, Prng, type Timers } from "@quorate/base";

export type LoadClock = { readonly timers: Pick<Timers, "after">; now(): number };

/** The target rate of samples, and how often sampling is adjusted. `adjustMs` must span some tens of samples. */
export type SampleRate = { readonly samplesPerMs: number; readonly adjustMs: number };

const USUAL_RATE: SampleRate = { samplesPerMs: 1, adjustMs: 100 };
/** The gap between samples is adjusted after this many samples, so a shorter burst is counted in full. */
const ADJUST_SAMPLES = 256;
/**
 * The largest factor by which one adjustment widens the gap between samples. The growth is limited because a short
 * burst says little about the sustained rate.
 */
const MAX_GROWTH = 4;
const MAX_GAP = 10_000;

export class Sampler {
  readonly #clock: LoadClock;
  readonly #rate: SampleRate;
  readonly #random = new Prng("sampler");
  /** On average one in this many events is sampled, so each sample stands for this many events. */
  #gap = 1;
  /** Events up to and including the next sample. */
  #left = 1;
  /** The number of samples since the last adjustment. */
  #samples = 0;
  #adjustedMs: number;
  #cancelTimer: Cancel | undefined = undefined;

  constructor(clock: LoadClock, rate: SampleRate = USUAL_RATE) {
    this.#rate = rate;
    this.#clock = clock;
    this.#adjustedMs = clock.now();
  }

  /** Returns how many events the next event represents, or 0 if it is skipped. */
  next(): number {
    return --this.#left > 0 ? 0 : this.#take();
  }

  #take(): number {
    const weight = this.#gap;
    if (++this.#samples === ADJUST_SAMPLES) this.#adjust();
    else this.#draw();
    return weight;
  }

  #adjust(): void {
    const nowMs = this.#clock.now();
    const { samplesPerMs, adjustMs } = this.#rate;
    const excess = this.#samples / (samplesPerMs * Math.max(1, nowMs - this.#adjustedMs));
    this.#gap = Math.min(MAX_GAP, Math.max(1, Math.ceil(this.#gap * Math.min(MAX_GROWTH, excess))));
    this.#samples = 0;
    this.#adjustedMs = nowMs;
    this.#draw();
    this.#cancelTimer?.();
    this.#cancelTimer = this.#gap === 1 ? undefined : this.#clock.timers.after(adjustMs, () => this.#adjust());
  }

  /**
   * Draws the distance to the next sample. The geometric distribution is memoryless, so every event has the same chance
   * even if the distance is redrawn early.
   */
  #draw(): void {
    if (this.#gap === 1) this.#left = 1;
    else this.#left = 1 + Math.floor(Math.log(1 - this.#random.uint32() / 2 ** 32) / Math.log(1 - 1 / this.#gap));
  }
}
