/**
 * Keeps the space for the next snapshot free, because only a snapshot lets the log shrink. Once none fits any more, the
 * log must fill the disk.
 *
 * So a snapshot is due when the log has used half of the space that it can spare. If the rest is used up before that
 * snapshot is saved, the replica takes no more entries meanwhile, which slows the cluster down.
 */

import type { SizedLog } from "../loop/sized-log.ts";
import type { DiskSpace } from "./disk-space.ts";

/** What the replica is doing with its log. */
export type LogUse = {
  readonly log: SizedLog;
  /** The size of the entries that are being written, and so are not in `log` yet. */
  readonly unsavedBytes: number;
  readonly savedIndex: number;
  /** The index of the snapshot that is being taken, unless that seems to hang. */
  readonly savingIndex: number | undefined;
  readonly appliedIndex: number;
  readonly commitIndex: number;
};

export class DiskPressure {
  readonly #space: DiskSpace;
  readonly #reserveBytes: number;
  readonly #snapshotBytes: () => number;

  constructor(space: DiskSpace, reserveBytes: number, snapshotBytes: () => number) {
    this.#space = space;
    this.#reserveBytes = reserveBytes;
    this.#snapshotBytes = snapshotBytes;
  }

  /** @param logBytes the applied entries since the last snapshot. Less than the reserve would free no segment. */
  needsSnapshot(logBytes: number): boolean {
    return logBytes >= this.#reserveBytes && this.#space.isShortOf(this.#snapshotBytes() + logBytes);
  }

  /** Returns the bytes that the log may take now. It is 0 only while the replica is working towards a snapshot. */
  allowance({ log, unsavedBytes, savedIndex, savingIndex, appliedIndex, commitIndex }: LogUse): number {
    const bytesAfter = (index: number): number => log.bytesBetween(index, log.lastIndex()) + unsavedBytes;
    // The state may have grown by all commands that the next snapshot adds.
    const added = bytesAfter(savedIndex) - (savingIndex === undefined ? 0 : bytesAfter(savingIndex));
    const slack = this.#space.bytesForStates - this.#snapshotBytes() - added;
    if (slack < this.#reserveBytes) this.#space.removeSpares();
    const lead = this.#reserveBytes / 2 - bytesAfter(savingIndex ?? appliedIndex);
    const isWorking = savingIndex !== undefined || appliedIndex < commitIndex;
    return Math.max(slack / 2, lead, isWorking ? 0 : 1);
  }
}
