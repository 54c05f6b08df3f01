/**
 * One member's log, reduced to the term at each index. That suffices to compare logs, because an index and a term
 * identify an entry.
 */
import { assert } from "@quorate/base";

export class LogImage {
  #baseIndex: number;
  #baseTerm: number;
  /** The terms of the entries after the base. */
  #terms: number[] = [];

  /** @param base the last entry that the snapshot covers. */
  constructor(base: { readonly index: number; readonly term: number }) {
    this.#baseIndex = base.index;
    this.#baseTerm = base.term;
  }

  get baseIndex(): number {
    return this.#baseIndex;
  }

  get lastIndex(): number {
    return this.#baseIndex + this.#terms.length;
  }

  get lastTerm(): number {
    return this.#terms.length === 0 ? this.#baseTerm : this.#terms[this.#terms.length - 1]!;
  }

  /** Undefined before the base and after the last entry. */
  termAt(index: number): number | undefined {
    return index === this.#baseIndex ? this.#baseTerm : this.#terms[index - this.#baseIndex - 1];
  }

  /** Whether the log has the entry, or its snapshot covers the index. */
  holds(index: number, term: number): boolean {
    return index < this.#baseIndex || this.termAt(index) === term;
  }

  /** Appends an entry, after truncating the log at its index. */
  append(index: number, term: number): void {
    assert(index > this.#baseIndex, "what a snapshot covers is not written again");
    assert(index <= this.lastIndex + 1, "a log has no gaps");
    this.#terms.length = index - this.#baseIndex - 1;
    this.#terms.push(term);
  }

  /** Replaces the whole log with a snapshot. */
  reset(index: number, term: number): void {
    this.#baseIndex = index;
    this.#baseTerm = term;
    this.#terms = [];
  }
}
