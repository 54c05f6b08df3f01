/** Tells people how far a long piece of work is: on a terminal one line that changes, elsewhere a line for every tenth of it. */
import { printableLines } from "@quorate/flags";

/** What is shorter is done before anybody could read it. */
const LONG_BYTES = 64 * 1024 * 1024;

export type ProgressOutput = { readonly isTerminal: boolean; readonly write: (text: string) => void };

export class Progress {
  readonly #output: ProgressOutput;
  #shown = "";
  #isLineOpen = false;

  constructor(output: ProgressOutput) {
    this.#output = output;
  }

  /** So many bytes of `what` are done. */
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

  /** A line of its own. */
  say(line: string): void {
    this.#output.write(`${this.#isLineOpen ? "\n" : ""}${printableLines(line)}\n`);
    this.#isLineOpen = false;
  }
}
