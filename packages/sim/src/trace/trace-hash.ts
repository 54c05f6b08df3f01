/**
 * A 64-bit hash of a run's trace, to check that two runs are identical. It covers every field of every event, and their
 * order. It is not cryptographic.
 */
import type { TraceEvent, TraceSink } from "./trace-event.ts";

const PRIME_A = 0x9e3779b1;
const PRIME_B = 0x85ebca77;
const PRIME_C = 0xc2b2ae3d;
/** Hashed in place of a missing field; no length or number begins with this word. */
const ABSENT = 0x5bd1e995;

const double = new Float64Array(1);
const halves = new Uint32Array(double.buffer);

export class TraceHash implements TraceSink {
  readonly active = true;
  #a = PRIME_B;
  #b = PRIME_C;
  #events = 0;

  /** The number of events so far. */
  get events(): number {
    return this.#events;
  }

  emit(event: TraceEvent): void {
    this.#events++;
    this.#number(event.ms);
    this.#text(event.lane);
    this.#text(event.kind);
    this.#text(event.text);
    this.#text(event.to);
    this.#number(event.id);
    this.#number(event.term);
    this.#number(event.index);
    this.#text(event.what);
  }

  /** The hash so far, as 16 hex digits; more events may follow. */
  digest(): string {
    const a = avalanche(this.#a ^ Math.imul(this.#events, PRIME_A));
    const b = avalanche(this.#b ^ a);
    return hex(avalanche(a ^ b)) + hex(b);
  }

  #number(value: number | undefined): void {
    if (value === undefined) return this.#word(ABSENT);
    double[0] = value;
    this.#word(halves[0] as number);
    this.#word(halves[1] as number);
  }

  #text(value: string | undefined): void {
    if (value === undefined) return this.#word(ABSENT);
    const { length } = value;
    this.#word(length);
    for (let i = 0; i < length; i += 2) {
      this.#word(value.charCodeAt(i) | ((i + 1 < length ? value.charCodeAt(i + 1) : 0) << 16));
    }
  }

  /** Two multiplicative hashes that feed each other: each word changes both. */
  #word(word: number): void {
    const a = Math.imul(this.#a ^ word, PRIME_A);
    const b = Math.imul(this.#b + word, PRIME_B);
    this.#a = (a ^ (b >>> 15)) | 0;
    this.#b = ((b << 13) | (b >>> 19)) ^ (a >>> 11);
  }
}

function avalanche(word: number): number {
  let mixed = Math.imul(word ^ (word >>> 16), PRIME_B);
  mixed = Math.imul(mixed ^ (mixed >>> 13), PRIME_C);
  return mixed ^ (mixed >>> 16);
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
