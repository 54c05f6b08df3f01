/**
 * Collects the violations of one checker. One bug causes many, and the first ones explain it, so their number is
 * bounded.
 */
import type { History, Moment, Violation } from "../history/history.ts";
import { nameOperation } from "./describe.ts";

const MAX_VIOLATIONS = 200;

export class Findings {
  readonly #checker: string;
  readonly #history: History;
  readonly violations: Violation[] = [];

  /** @param checker the prefix of its rule names. */
  constructor(checker: string, history: History) {
    this.#checker = checker;
    this.#history = history;
  }

  /**
   * @param operations the operations that show it.
   * @param at when it shows; by default the end of the first of them.
   */
  add(
    rule: string,
    sentence: string,
    operations: readonly number[] = [],
    at: Moment | undefined = this.#endOf(operations[0]),
  ): void {
    if (this.violations.length >= MAX_VIOLATIONS) return;
    this.violations.push({ rule: `${this.#checker} ${rule}`, sentence, at, operations });
  }

  /** Reports a violation by one operation. `predicate` is the rest of a sentence whose subject is the operation. */
  about(at: number, rule: string, predicate: string, others: readonly number[] = []): void {
    const name = nameOperation(this.#history, at);
    this.add(rule, `O${name.slice(1)}, ${predicate}`, [at, ...others]);
  }

  #endOf(operation = -1): Moment | undefined {
    const shown = this.#history.operations[operation];
    return shown?.returned ?? shown?.called;
  }
}
