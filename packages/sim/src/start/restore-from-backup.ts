/** A backup location for the fault `restoreFrom`. Its histories grow and lose old snapshots. It can be unreachable. */
import type { BackupPoint, RestorePlan } from "@quorate/control";
import type { Backup } from "./restored-disk.ts";

/** The backup of one cluster, with its states in the order of their revisions. Only the latest snapshot is kept. */
export type SavedHistory = { readonly name: string; readonly states: Backup[]; snapshot: number | undefined };

export class BackupLocation {
  isReachable = true;
  /** Oldest first. */
  readonly #histories: SavedHistory[] = [];

  begin(state: Backup): SavedHistory {
    const history = { name: `h${this.#histories.length}`, states: [state], snapshot: undefined };
    this.#histories.push(history);
    return history;
  }

  get latest(): BackupPoint | undefined {
    const found = this.#histories.findLast(({ snapshot }) => snapshot !== undefined);
    if (found === undefined) return undefined;
    const highestRevision = Math.max(...this.#histories.map(revisionOf));
    return { history: found.name, snapshot: `s${found.snapshot}`, revision: revisionOf(found), highestRevision };
  }

  /** Returns undefined if the retention has removed the plan's snapshot. */
  read({ history, snapshot, revision }: RestorePlan): Backup | undefined {
    const found = this.#histories.find((one) => one.name === history && `s${one.snapshot}` === snapshot);
    return found?.states.find((state) => state.revision === revision);
  }
}

function revisionOf({ states }: SavedHistory): number {
  return states.at(-1)!.revision;
}
