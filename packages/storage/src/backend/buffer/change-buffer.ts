/** A backend's uncommitted changes in their two forms: a log for the writer, and an overlay that serves reads. */
import { type AppliedPosition, type BucketName, isDataBucket } from "@quorate/base";
import { CONSISTENT_INDEX_KEY, TERM_KEY, uint64Bytes } from "../meta-rows.ts";
import { BUCKET_NUMBER } from "../row-layout.ts";
import { BlockPool } from "./block-pool.ts";
import { ChangeLog, type Chunk } from "./change-log.ts";
import { Overlay } from "./overlay.ts";

export class ChangeBuffer {
  readonly pool: BlockPool = new BlockPool();
  readonly log: ChangeLog = new ChangeLog(this.pool);
  readonly overlay: Overlay = new Overlay(this.pool);
  /** The number of changes since the last commit was started. */
  count = 0;
  isCommitRequested = false;
  isCommitUrgent = false;

  /** @param value undefined for a removal. */
  add(bucket: BucketName, key: Uint8Array, value: Uint8Array | undefined): void {
    this.overlay.set(bucket, key, value);
    if (value === undefined) this.log.remove(BUCKET_NUMBER[bucket], key);
    else this.log.put(BUCKET_NUMBER[bucket], key, value);
    this.count++;
    this.isCommitRequested ||= !isDataBucket(bucket);
  }

  /**
   * Adds the applied index and term, and returns all buffered changes for one commit. The changes stay readable in
   * `overlay` until its `dropSealed` is called.
   */
  seal({ index, term }: AppliedPosition): Chunk[] {
    this.add("meta", CONSISTENT_INDEX_KEY, uint64Bytes(index));
    this.add("meta", TERM_KEY, uint64Bytes(term));
    this.overlay.seal();
    this.count = 0;
    this.isCommitRequested = false;
    this.isCommitUrgent = false;
    return this.log.take();
  }
}
