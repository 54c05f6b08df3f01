/** Reads the records of one audit log, a chunk at a time. Lines that are not records are skipped and counted. */
import type { AuditRecord } from "@quorate/api";
import { hasCode, messageOf } from "@quorate/base";
import { readText } from "./node-file-text.ts";
import { parseRecord } from "./record-text.ts";

/** No audit record is this long, so a file with a longer line is not an audit log. */
const MAX_LINE = 64 * 1024 * 1024;

export type Entry = { readonly record: AuditRecord; readonly line: string };

export class LogFile {
  readonly path: string;
  /** Says why the file could not be read to its end. */
  failure: string | undefined = undefined;
  readonly #chunks: AsyncGenerator<string>;
  /** The parsed records that have not been consumed yet, in reverse order, so that the next record is last. */
  #entries: Entry[] = [];
  /** The beginning of a line that the next chunk continues. */
  #rest = "";
  #isAtEnd = false;
  #lines = 0;
  #hasRecords = false;
  #skipped = 0;
  #firstSkipped = 0;

  constructor(path: string) {
    this.path = path;
    this.#chunks = readText(path);
  }

  /** The next record. If it is undefined, call `fill`. If it is still undefined then, the file has ended. */
  get next(): Entry | undefined {
    return this.#entries.at(-1);
  }

  /** A warning about the lines that were skipped, if any. */
  get note(): string | undefined {
    if (this.#skipped === 0 || this.failure !== undefined) return undefined;
    if (this.#skipped === 1) return `${this.path}:${this.#firstSkipped}: skipped a line that is torn, or no record`;
    return `${this.path}: skipped ${this.#skipped} lines that are no records, first line ${this.#firstSkipped}`;
  }

  drop(): void {
    this.#entries.pop();
  }

  /** Reads until a record is available. Sets `failure` if the file cannot be read or is not an audit log. */
  async fill(): Promise<void> {
    try {
      while (this.#entries.length === 0 && !this.#isAtEnd) await this.#readChunk();
    } catch (error) {
      const why = hasCode(error, "EISDIR") ? "it is a directory; name the log file in it" : messageOf(error);
      this.failure = `${this.path}: ${why}`;
      this.#isAtEnd = true;
      await this.#chunks.return(undefined);
    }
  }

  async #readChunk(): Promise<void> {
    const chunk = await this.#chunks.next();
    this.#isAtEnd = chunk.done === true;
    const lines: string[] = chunk.done ? ["", ""] : chunk.value.split("\n");
    lines[0] = this.#rest + lines[0];
    this.#rest = lines.pop() ?? "";
    this.#entries = lines.flatMap((line) => this.#entryOf(line) ?? []).reverse();
    const isOther = this.#isAtEnd && !this.#hasRecords && this.#skipped > 0 && !lines[0]?.startsWith('{"time"');
    if (isOther || this.#rest.length > MAX_LINE) throw new Error("it is not an audit log");
  }

  #entryOf(text: string): Entry | undefined {
    this.#lines++;
    // This also removes a byte order mark and a carriage return.
    const line = text.trim();
    if (line === "") return undefined;
    const record = parseRecord(line);
    if (record === undefined && this.#skipped++ === 0) this.#firstSkipped = this.#lines;
    this.#hasRecords ||= record !== undefined;
    return record && { record, line };
  }
}
