/** A backup location for the fault `restoreFrom`. Its histories grow and lose old snapshots. It can be unreachable. */
import type { BackupPoint, RestorePlan } from "@quorate/control";

/** The backup of one cluster. The retention keeps only the latest snapshot. */
export type SavedHistory = { readonly name: string; revision: number; snapshot: number | undefined };

export class BackupLocation {
  isReachable = true;
  /** Oldest first. */
  readonly #histories: SavedHistory[] = [];

  begin(revision: number): SavedHistory {
    const history = { name: `h${this.#histories.length}`, revision, snapshot: undefined };
    this.#histories.push(history);
    return history;
  }

  get latest(): BackupPoint | undefined {
    const found = this.#histories.findLast(({ snapshot }) => snapshot !== undefined);
    if (found === undefined) return undefined;
    const highestRevision = Math.max(...this.#histories.map(({ revision }) => revision));
    return { history: found.name, snapshot: `s${found.snapshot}`, revision: found.revision, highestRevision };
  }

  has({ history, snapshot }: RestorePlan): boolean {
    return this.#histories.some((one) => one.name === history && `s${one.snapshot}` === snapshot);
  }
}
