/**
 * Everything that a client command prints. Results go to standard output: escaped if it is a terminal, and otherwise
 * byte for byte. Messages go to standard error, always escaped.
 */
import { printable, printableLines } from "@quorate/flags";
import { columnsOf, jsonOf, shown, shownLines } from "./text.ts";

export type Sink = {
  readonly isTerminal: boolean;
  readonly columns: number;
  readonly rows?: number | undefined;
  write(data: string | Uint8Array): void;
  /** Resolves once all output has been handed to the operating system. Rejects if a write has failed. */
  flush(): Promise<void>;
};

export type OutputOptions = {
  /** If the format is undefined, a terminal gets tables and a pipe gets plain lines. */
  readonly format: "simple" | "table" | "json" | "fields" | undefined;
  readonly isHex: boolean;
  readonly now: () => number;
};

/** A value to print. A byte array is a key or a value, which `--hex` prints in hexadecimal. */
export type Cell = string | number | Uint8Array;

/** Progress appears only after this long, and is updated this often. */
const PROGRESS_MS = { terminal: 250, log: 5_000 };
/** A table's column grows to at most this width. Longer cells overflow it. */
const MAX_COLUMN = 80;
const GAP = 2;
const DEFAULT_ROWS = 24;
/** These escape sequences enter and leave the terminal's alternate screen, with the cursor and line wrapping off. */
const ENTER_SCREEN = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE_SCREEN = "\x1b[?7h\x1b[?25h\x1b[?1049l";

export class Output {
  readonly format: OutputOptions["format"];
  readonly isHex: boolean;
  readonly isJson: boolean;
  /** Whether `table` aligns its columns under a heading. */
  readonly isTable: boolean;
  readonly isTerminal: boolean;
  readonly #stdout: Sink;
  readonly #stderr: Sink;
  readonly #options: OutputOptions;
  #progressAtMs: number;
  #hasProgressLine = false;
  #hasScreen = false;

  constructor(stdout: Sink, stderr: Sink, options: OutputOptions) {
    this.format = options.format;
    this.isHex = options.isHex;
    this.isJson = options.format === "json";
    this.isTable = options.format === undefined ? stdout.isTerminal : options.format === "table";
    this.isTerminal = stdout.isTerminal;
    this.#stdout = stdout;
    this.#stderr = stderr;
    this.#options = options;
    this.#progressAtMs = options.now();
  }

  /** Prints one line, with tabs between the cells. On a terminal, a line break in a cell is escaped. */
  line(...cells: readonly Cell[]): void {
    cells.forEach((cell, i) => {
      if (i > 0) this.#write("\t");
      this.#write(this.isTerminal ? shown(this.#data(cell)) : this.#data(cell));
    });
    this.#write("\n");
  }

  /** Prints a value that may have several lines. With `isExact`, no final line break is added to piped output. */
  value(cell: Cell, isExact = false): void {
    const data = this.#data(cell);
    if (this.isTerminal) this.#write(`${shownLines(data).replace(/\n$/, "")}\n`);
    else {
      this.#write(data);
      if (!isExact) this.#write("\n");
    }
  }

  /** One line of JSON; see `jsonOf`. */
  json(value: unknown): void {
    this.line(jsonOf(value));
  }

  /** Prints `json` if the output format is JSON, and otherwise prints `lines`. */
  result(json: unknown, ...lines: readonly Cell[]): void {
    if (this.isJson) this.json(json);
    else for (const line of lines) this.line(line);
  }

  /**
   * Prints aligned columns under a heading. If `isTable` is false, it prints only the rows, with tabs between cells.
   */
  table(heading: readonly string[], rows: readonly (readonly Cell[])[]): void {
    this.pagedTable(heading)(rows);
  }

  /** Returns a function that appends rows to one table. Later rows can widen a column, but never narrow it. */
  pagedTable(heading: readonly string[]): (rows: readonly (readonly Cell[])[]) => void {
    const widths: number[] = [];
    return (rows) => {
      if (!this.isTable) for (const row of rows) this.line(...row);
      else if (rows.length > 0) this.#aligned(widths.length === 0 ? [heading, ...rows] : rows, widths);
    };
  }

  /** Prints a message for the user to standard error. */
  note(message: string): void {
    this.endProgress();
    this.#stderr.write(`${printableLines(message)}\n`);
  }

  /** Prints a message to standard error, but only if that is a terminal. */
  hint(message: string): void {
    if (this.#stderr.isTerminal) this.note(message);
  }

  /** Shows progress, and can be called often. It updates one line on a terminal, or logs a line every few seconds. */
  progress(message: string): void {
    const { isTerminal, columns } = this.#stderr;
    const nowMs = this.#options.now();
    if (nowMs - this.#progressAtMs < PROGRESS_MS[isTerminal ? "terminal" : "log"]) return;
    this.#progressAtMs = nowMs;
    const text = printable(message);
    this.#stderr.write(isTerminal ? `\r${text.slice(0, columns - 1)}\x1b[K` : `${text}\n`);
    this.#hasProgressLine = isTerminal;
  }

  /** Erases the line of `progress`. Any other output to the terminal does so too. */
  endProgress(): void {
    if (this.#hasProgressLine) this.#stderr.write("\r\x1b[K");
    this.#hasProgressLine = false;
  }

  get screenSize(): { readonly columns: number; readonly rows: number } {
    return { columns: this.#stdout.columns, rows: this.#stdout.rows || DEFAULT_ROWS };
  }

  /** Fills the terminal with these lines. `endScreen` restores the terminal's earlier contents. */
  screen(lines: readonly string[]): void {
    const text = lines.map((line) => `${printable(line)}\x1b[K`).join("\n");
    this.#write(`${this.#hasScreen ? "" : ENTER_SCREEN}\x1b[H${text}\x1b[J`);
    this.#hasScreen = true;
  }

  endScreen(): void {
    if (this.#hasScreen) this.#write(LEAVE_SCREEN);
    this.#hasScreen = false;
  }

  /**
   * Waits until the output is written. A loop that prints a lot must await this, or a slow reader would make the output
   * pile up in memory. Rejects if the reader has closed the pipe.
   */
  flush(): Promise<void> {
    return this.#stdout.flush();
  }

  #aligned(rows: readonly (readonly Cell[])[], widths: number[]): void {
    const texts = rows.map((row) => row.map((cell) => shown(this.#data(cell))));
    for (const row of texts)
      row.forEach((text, i) => {
        widths[i] = Math.max(widths[i] ?? 0, Math.min(MAX_COLUMN, columnsOf(text)));
      });
    const padded = (text: string, i: number): string =>
      text + " ".repeat(Math.max(0, widths[i]! - columnsOf(text)) + GAP);
    for (const row of texts) this.#write(`${(row.slice(0, -1).map(padded).join("") + row.at(-1)).trimEnd()}\n`);
  }

  #data(cell: Cell): string | Uint8Array {
    if (typeof cell !== "object") return String(cell);
    return this.isHex ? cell.toHex().replaceAll(/../g, "\\x$&") : cell;
  }

  #write(data: string | Uint8Array): void {
    if (this.isTerminal) this.endProgress();
    this.#stdout.write(data);
  }
}
