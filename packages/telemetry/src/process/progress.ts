/** Shows the progress of a long task. A terminal gets one line that is updated. Other outputs get a line every 10 %. */
import { printableLines } from "@quorate/flags";

/** No progress is shown for a task below this size, because it finishes too quickly. */
const LONG_BYTES = 64 * 1024 * 1024;

export type ProgressOutput = { readonly isTerminal: boolean; readonly write: (text: string) => void };

export class Progress {
  readonly #output: ProgressOutput;
  #shown = "";
  #isLineOpen = false;

  constructor(output: ProgressOutput) {
    this.#output = output;
  }

  /** Reports the progress, in bytes, of the task named `what`. */
  report(what: string, done: number, total: number): void {
    if (total < LONG_BYTES) return;
    const { isTerminal, write } = this.#output;
    const step = isTerminal ? 1 : 10;
    const text = `${what}: ${Math.floor((done / total) * (100 / step)) * step} %`;
    if (text === this.#shown) return;
    this.#shown = text;
    write(isTerminal ? `\r${text}` : `${text}\n`);
    this.#isLineOpen = isTerminal;
  }

  /** Prints a separate line. */
  say(line: string): void {
    this.#output.write(`${this.#isLineOpen ? "\n" : ""}${printableLines(line)}\n`);
    this.#isLineOpen = false;
  }
}
