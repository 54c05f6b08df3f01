/**
 * The backend of a simulated member: rows in memory, commits that take time, and a file size that, like LMDB's, shrinks
 * only by defragmentation. It models what survives a crash; the caller decides when things happen.
 */
import {
  type AppliedPosition,
  type Backend,
  BUCKETS,
  type BucketName,
  concatBytes,
  equalBytes,
  MemoryBackend,
} from "@quorate/base";
import { decodeRevision } from "@quorate/mvcc";
import { StorageError } from "@quorate/storage";
import type { BACKEND_DAMAGES } from "../plan/plan.ts";

/** Bytes of a row beyond key and value. */
const ROW_OVERHEAD = 24;
/** A field that KeyValue does not have: it changes the hash, but no response, so all other rules still apply. */
const ALTERATION = Uint8Array.of(15 << 3, 1);

export function damageError(): StorageError {
  return new StorageError("Corrupt", "the backend is damaged", { path: "backend" });
}

export class SimBackend extends MemoryBackend {
  /** Called when a commit begins. The owner must call `finishCommit` later. */
  onCommitStarted: (() => void) | undefined = undefined;
  /** Stands for the thread that copies rows. The owner sets it. */
  copyRows: NonNullable<Backend["copyRows"]> = () => false;
  /** The contents of the index checkpoint file. */
  indexCheckpoint: Uint8Array = new Uint8Array(0);
  /** The row of bucket `key` that is read with an alteration. Copies and snapshots have the original. */
  alteredKey: Uint8Array | undefined = undefined;
  /** If the backend is damaged, the operation that detects it. A start always does. */
  damage: (typeof BACKEND_DAMAGES)[number] | undefined = undefined;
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

  defragment(): void {
    this.#fileBytes = this.#liveBytes;
  }

  /** Alters the row with this number, modulo their count. Returns its revision, or undefined if there are no rows. */
  alterRow(nth: number): number | undefined {
    const keys: Uint8Array[] = [];
    super.range("key", new Uint8Array(0), undefined, (key) => keys.push(key) > 0);
    this.alteredKey = keys[nth % keys.length];
    return this.alteredKey && decodeRevision(this.alteredKey).main;
  }

  override get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const value = super.get(bucket, key);
    return value && this.#read(bucket, key, value);
  }

  override range(...[bucket, from, to, visit, borrows]: Parameters<MemoryBackend["range"]>): void {
    super.range(bucket, from, to, (key, value) => visit(key, this.#read(bucket, key, value)), borrows);
  }

  #read(bucket: BucketName, key: Uint8Array, value: Uint8Array): Uint8Array {
    const isAltered = this.alteredKey !== undefined && bucket === "key" && equalBytes(key, this.alteredKey);
    return isAltered ? concatBytes([value, ALTERATION]) : value;
  }

  override put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    if (this.damage === "write") throw damageError();
    const before = super.get(bucket, key);
    if (before !== undefined) this.#liveBytes -= before.length + key.length + ROW_OVERHEAD;
    this.#liveBytes += key.length + value.length + ROW_OVERHEAD;
    this.#fileBytes = Math.max(this.#fileBytes, this.#liveBytes);
    super.put(bucket, key, value);
  }

  override delete(bucket: BucketName, key: Uint8Array): void {
    const before = super.get(bucket, key);
    if (before !== undefined) this.#liveBytes -= before.length + key.length + ROW_OVERHEAD;
    super.delete(bucket, key);
  }

  override startCommit(applied: AppliedPosition): boolean {
    if (this.damage === "commit") throw damageError();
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
    if (this.bufferedChanges > 0) this.expediteCommit();
    const wanted = this.#commitsStarted + (this.bufferedChanges > 0 ? 1 : 0);
    return () => this.#commitsFinished >= wanted;
  }
}
