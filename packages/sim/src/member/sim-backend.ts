/**
 * The backend of a simulated member: rows in memory whose commits take time, and a file that grows and shrinks only by a
 * defragmentation, as LMDB's does. It says what a crash leaves; it decides nothing.
 */
import { type AppliedPosition, BUCKETS, type BucketName, MemoryBackend } from "@quorate/base";

/** Bytes of a row beyond key and value. */
const ROW_OVERHEAD = 24;

export class SimBackend extends MemoryBackend {
  /** A commit has begun: `finishCommit` is to be called some time later. */
  onCommitStarted: (() => void) | undefined = undefined;
  /** The file beside it. */
  indexCheckpoint: Uint8Array = new Uint8Array(0);
  #liveBytes = 0;
  #fileBytes = 0;
  #commitsStarted = 0;
  #commitsFinished = 0;

  /** A new backend with the rows that the last finished commit of `from` holds. */
  static copyOf(from: MemoryBackend): SimBackend {
    const rows = from.snapshot();
    const copy = new SimBackend();
    for (const bucket of BUCKETS) {
      rows.range(bucket, new Uint8Array(0), undefined, (key, value) => {
        copy.put(bucket, key, value);
        return true;
      });
    }
    copy.commit(rows.applied);
    rows.close();
    return copy;
  }

  /** Bytes as they count against the quota. */
  get fileBytes(): number {
    return this.#fileBytes;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** Gives free space back. */
  defragment(): void {
    this.#fileBytes = this.#liveBytes;
  }

  override put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    const before = this.get(bucket, key);
    if (before !== undefined) this.#liveBytes -= before.length + key.length + ROW_OVERHEAD;
    this.#liveBytes += key.length + value.length + ROW_OVERHEAD;
    this.#fileBytes = Math.max(this.#fileBytes, this.#liveBytes);
    super.put(bucket, key, value);
  }

  override delete(bucket: BucketName, key: Uint8Array): void {
    const before = this.get(bucket, key);
    if (before !== undefined) this.#liveBytes -= before.length + key.length + ROW_OVERHEAD;
    super.delete(bucket, key);
  }

  override startCommit(applied: AppliedPosition): boolean {
    const isStarted = super.startCommit(applied);
    if (!isStarted) return false;
    this.#commitsStarted++;
    this.onCommitStarted?.();
    return true;
  }

  override finishCommit(): void {
    super.finishCommit();
    this.#commitsFinished = this.#commitsStarted;
  }

  /** Returns a function that tells whether all changes made until now are committed. */
  flushMark(): () => boolean {
    const wanted = this.#commitsStarted + (this.bufferedChanges > 0 ? 1 : 0);
    return () => this.#commitsFinished >= wanted;
  }
}
