/**
 * A cluster's committed log, merged from the WALs of all its past and present members. It detects diverged logs: one
 * index and term must be the same entry everywhere.
 */
import { join } from "node:path";
import { LogBook, type LogEntry, type Recorder } from "@quorate/sim";
import { createNodeDisk, readWal } from "@quorate/storage";

export class CommittedLog {
  readonly #book: LogBook;
  /** By index: the term of the entry that is committed there. */
  readonly #terms: number[] = [];
  readonly problems: string[] = [];

  constructor(history: Recorder) {
    this.#book = new LogBook(() => history.now());
  }

  /**
   * Reads the WAL of a stopped member, before a snapshot can replace it.
   * @param applied what it is known to have applied; its WAL may record less.
   */
  read(dataDir: string, applied = 0): void {
    const { entries, hardState, snapshots } = readWal(createNodeDisk(), join(dataDir, "member/wal"), undefined);
    const [first] = entries;
    if (first === undefined) return;
    let before = snapshots.find(({ index }) => index === first.index - 1)?.term ?? 0;
    for (const entry of entries) {
      const { index, term } = entry;
      const wrong = this.#book.see(entry, before);
      before = term;
      if (wrong !== undefined) this.#tell(`${dataDir} has ${wrong} at index ${index} of term ${term}`);
      if (index > Math.max(hardState.commit, applied)) continue;
      const known = this.#terms[index];
      if (known !== undefined && known !== term)
        this.#tell(`index ${index} is committed with term ${known}, and with term ${term} in ${dataDir}`);
      this.#terms[index] = term;
    }
  }

  /** All of it, from the first entry on. */
  entries(): LogEntry[] {
    for (let index = this.#book.committed + 1; index < this.#terms.length; index++) {
      const term = this.#terms[index];
      if (term === undefined) throw new Error(`no log has the committed entry ${index}`);
      this.#book.commit(term);
    }
    return this.#book.log();
  }

  #tell(problem: string): void {
    if (!this.problems.includes(problem)) this.problems.push(problem);
  }
}
