/**
 * Performs all writes to one backup folder, on a disk or in a bucket. The writer appends only to the open segment,
 * which is the newest file of the change log. All other files are written or removed whole. If an operation fails, the
 * folder is still valid, and the operation can be retried.
 */
import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { assert, hasCode, messageOf } from "@quorate/base";
import { syncPath } from "@quorate/files";
import type { Encryption } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import { type Block, type Change, extend, fingerprintOf, NO_FINGERPRINT, shapeFingerprintOf } from "../folder/block.ts";
import { type Catalog, catalogOf, describeSpan, type Files, withoutFiles } from "../folder/catalog.ts";
import {
  decodeIdentity,
  encodeIdentity,
  gapName,
  IDENTITY_NAME,
  type Identity,
  type Segment,
  type Span,
  segmentName,
  snapshotName,
} from "../folder/names.ts";
import { packBlock } from "../folder/node-block.ts";
import { listFiles, readIdentity } from "../folder/node-catalog.ts";
import { encodeSummary, summaryName } from "../folder/summary.ts";
import { readText } from "../store/node-open-store.ts";
import type { Store } from "../store/store.ts";
import { findLogEnd, finishOpenSegments, type LogEnd } from "./node-log-end.ts";
import { removeFiles } from "./node-remove.ts";
import { FileSink, PieceSink, type SegmentSink } from "./node-segment-sinks.ts";
import { type StagedSnapshot, stageSnapshot } from "./node-staged-snapshot.ts";
import { followsSilence, isSegmentFull } from "./schedule.ts";
import type { TakenSnapshot } from "./snapshot-schedule.ts";

export type WriterOptions = {
  readonly segmentIntervalMs: number;
  /** The retention to record in `backup.json`, for later runs. */
  readonly retentionMs?: number | undefined;
  readonly report: (message: string) => void;
  /** The encryption for new files. Any files that the folder already has must be encrypted to the same keys. */
  readonly encryption?: Encryption | undefined;
  /** Directories for the temporary copy of a snapshot that will be encrypted or uploaded. */
  readonly tempDirs?: readonly string[];
  /**
   * Checks that this process still holds the lock. Used only for a bucket.
   * @throws BackupError `Locked` if another process has taken over.
   */
  readonly checkLock?: (() => Promise<void>) | undefined;
};

export class FolderWriter {
  readonly store: Store;
  readonly dir: string;
  readonly #options: WriterOptions;
  readonly #sink: SegmentSink;
  /** The folder's files, except the log segment that is being written. Undefined while the folder has no backup. */
  #finished: Catalog | undefined;
  #end: LogEnd | undefined;
  #recoveredMarkMs: number | undefined;
  #sequence = 1;
  /** The log segment that is being written, up to its last durable block. */
  #open: Segment | undefined;
  #damaged: readonly string[] = [];
  /** The names of redundant log files, whose changes are also in other files. `sweep` deletes them. */
  #replaced: readonly string[] = [];
  #queue: Promise<unknown> = Promise.resolve();

  private constructor(store: Store, options: WriterOptions) {
    this.store = store;
    this.dir = store.location;
    this.#options = options;
    this.#sink = store.kind === "folder" ? new FileSink(store) : new PieceSink(store);
  }

  /**
   * Creates the folder if needed, and cleans up after a killed writer. The caller must hold the lock.
   * @throws BackupError
   */
  static async open(store: Store, options: WriterOptions): Promise<FolderWriter> {
    if (store.kind === "folder" && (await mkdir(store.location, { recursive: true, mode: 0o700 })) !== undefined)
      await syncPath(dirname(store.location));
    const writer = new FolderWriter(store, options);
    await writer.#recover();
    return writer;
  }

  /** The folder's files, including the log segment that is being written. */
  get catalog(): Catalog | undefined {
    const [finished, open] = [this.#finished, this.#open];
    return finished && open ? catalogOf({ ...finished, segments: [...finished.segments, open] }) : finished;
  }

  get clusterId(): bigint {
    return this.#finished?.clusterId ?? 0n;
  }

  /** The ID of the cluster's data, which a restore changes. Undefined if `backup.json` does not record it yet. */
  get historyId(): bigint | undefined {
    return this.#finished?.historyId;
  }

  /** The end of the change log, or undefined while the folder is empty. */
  get end(): LogEnd | undefined {
    return this.#end;
  }

  /** When the previous backup process was last up to date with the cluster, according to the change log. */
  get recoveredMarkMs(): number | undefined {
    return this.#recoveredMarkMs;
  }

  /** How many of the files in the folder were found to be damaged. */
  get damagedFiles(): number {
    return this.#damaged.length;
  }

  fingerprintOf(change: Change): number {
    return this.#options.encryption === undefined ? fingerprintOf(change) : shapeFingerprintOf(change);
  }

  /** Makes an empty folder the backup of this cluster, with a log that starts after `revision`. */
  begin(cluster: Pick<Identity, "clusterId" | "historyId" | "peerUrls" | "lineage">, revision: number): Promise<void> {
    return this.#enqueue(async () => {
      const history = this.#finished?.history ?? randomBytes(4).toString("hex");
      const identity = {
        lineage: this.#finished?.lineage,
        ...cluster,
        history,
        recipients: this.#options.encryption?.recipients,
        retentionMs: this.#options.retentionMs,
      };
      await this.#writeText(IDENTITY_NAME, encodeIdentity(identity));
      await this.#list(identity);
      this.#end = { revision, fingerprint: NO_FINGERPRINT };
    });
  }

  /** Updates the cluster's history ID or peer URLs in `backup.json`, and records this run's retention there. */
  describeCluster(cluster: Pick<Identity, "historyId" | "peerUrls">): Promise<void> {
    const known = { ...cluster, retentionMs: this.#options.retentionMs };
    return this.#enqueue(async () => {
      const text = encodeIdentity({ ...this.#files, ...known });
      if (text === encodeIdentity(this.#files)) return;
      await this.#checkIdentity();
      await this.#writeText(IDENTITY_NAME, text);
      this.#finished = { ...this.#files, ...known };
    });
  }

  /** Resolves when the block is durable. */
  append(block: Block): Promise<void> {
    return this.#enqueue(async () => {
      assert(block.after === this.#end?.revision, "a block continues the log");
      const bytes = await packBlock(block, this.#options.encryption?.encrypt);
      if (this.#open !== undefined && (this.#sink.isFull || followsSilence(this.#open, block)))
        await this.#finishSegment();
      const [{ history }, sequence, at] = [this.#files, this.#sequence, this.#open?.bytes ?? 0];
      const name = await this.#sink.append({ history, sequence, at, bytes, extent: extend(undefined, block) });
      const extent = extend(this.#open, block);
      this.#open = { ...extent, name, sequence, bytes: at + bytes.length, isOpen: true };
      this.#end = { revision: extent.last, fingerprint: block.fingerprint };
      if (isSegmentFull(this.#open, this.#options.segmentIntervalMs)) await this.#finishSegment();
    });
  }

  /**
   * Records revisions that could not be saved, and moves the log's end past them. `cause` is text for human readers.
   */
  addGap(span: Span, timeMs: number, cause: string): Promise<void> {
    return this.#enqueue(async () => {
      await this.#finishSegment();
      const name = gapName(this.#files.history, span, timeMs);
      await this.#writeText(name, `The log lacks ${describeSpan(span)}: ${cause}.\n`);
      this.#finished = catalogOf({ ...this.#files, gaps: [...this.#files.gaps, { ...span, name, timeMs }] });
      this.#end = { revision: span.last, fingerprint: NO_FINGERPRINT };
    });
  }

  /** Creates the temporary file for a snapshot download. The caller closes it. */
  stageSnapshot(): StagedSnapshot {
    const { encryption, tempDirs = [] } = this.#options;
    return stageSnapshot(this.store, encryption?.encrypt, tempDirs);
  }

  /** Stores a downloaded snapshot, and returns its file name. Appends continue during the upload. */
  async addSnapshot(
    staged: StagedSnapshot,
    { revision, auth, timeMs }: TakenSnapshot & { readonly timeMs: number },
    signal: AbortSignal,
  ): Promise<string> {
    // Finish the log segment that is being written, so that finished files cover all revisions up to the snapshot.
    await this.#enqueue(() => this.#finishSegment());
    const name = snapshotName(this.#files, revision, timeMs);
    const { bytes, sha256 } = await staged.storeAs(name, signal);
    await this.#enqueue(async () => {
      if (sha256 !== undefined) await this.#writeText(summaryName(name), encodeSummary({ sha256, auth }, this.#files));
      // A bucket's lifecycle rule may delete files by age. Rewrite `backup.json`, so that it outlives the new snapshot.
      await this.#writeText(IDENTITY_NAME, encodeIdentity(this.#files));
      const others = this.#files.snapshots.filter((snapshot) => snapshot.name !== name);
      this.#finished = catalogOf({ ...this.#files, snapshots: [...others, { name, bytes, revision, timeMs }] });
    });
    return name;
  }

  /** Removes finished files in the given order, without blocking appends. */
  async remove(names: readonly string[], signal: AbortSignal): Promise<void> {
    this.#finished = withoutFiles(this.#files, names);
    await removeFiles(this.store, names, signal);
    await this.refresh();
  }

  /**
   * Deletes redundant log files. In a bucket, each block is first uploaded as a separate object, which becomes
   * redundant once the whole segment has been uploaded.
   */
  sweep(signal: AbortSignal): Promise<void> {
    return removeFiles(this.store, this.#replaced, signal);
  }

  /** Leaves a file out of the catalog, so that nothing relies on it. It stays in the folder. */
  markDamaged(name: string): void {
    this.#damaged = [...this.#damaged, name];
    this.#finished = withoutFiles(this.#files, [name]);
  }

  /** Lists the folder again, in case somebody has removed files. */
  refresh(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#checkIdentity();
      await this.#list(this.#files);
    });
  }

  async close(): Promise<void> {
    try {
      await this.#queue;
      if (this.#open !== undefined) await this.#enqueue(() => this.#finishSegment());
    } finally {
      await this.#sink.close();
    }
  }

  get #files(): Catalog {
    assert(this.#finished !== undefined, "the folder has an identity");
    return this.#finished;
  }

  /** Runs `work` after all earlier operations. In a bucket, it first checks that no other process has taken over. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue
      .then(async () => {
        if (this.store.kind === "bucket") await Promise.all([this.#options.checkLock?.(), this.#checkIdentity()]);
        return work();
      })
      .catch(async (error: unknown) => {
        // If the folder was removed, further writes could never be restored, so fail for good.
        if (hasCode(error, "ENOENT") && (await this.#isRemoved())) throw this.#removed();
        throw error;
      });
    this.#queue = result.catch(() => {});
    return result;
  }

  /**
   * Checks that `backup.json` still describes this writer's backup. If two processes start together on an empty bucket,
   * one overwrites the other's file.
   */
  async #checkIdentity(): Promise<void> {
    if (this.#finished === undefined) return;
    const text = await readText(this.store, IDENTITY_NAME);
    if (text === undefined) return this.#replaceIdentity();
    if (decodeIdentity(text, this.store.pathOf(IDENTITY_NAME)).history !== this.#files.history)
      throw new BackupError("Locked", `another process has begun a backup in ${this.dir}`);
  }

  async #replaceIdentity(): Promise<void> {
    const names = await this.store.list();
    if (!namesOf(this.#files).some((name) => names.has(name))) throw this.#removed();
    await this.#writeText(IDENTITY_NAME, encodeIdentity(this.#files));
    this.#options.report(`Warning: something else has removed ${this.store.pathOf(IDENTITY_NAME)}; wrote it again`);
  }

  async #isRemoved(): Promise<boolean> {
    if (this.store.kind === "bucket") return false;
    const names = await this.store.list().catch(() => new Map<string, number>());
    return ![IDENTITY_NAME, this.#open?.name ?? IDENTITY_NAME].every((name) => names.has(name));
  }

  #removed(): BackupError {
    return new BackupError("Missing", `${this.dir} or its files were moved or removed while the backup was running`);
  }

  async #list(identity: Identity): Promise<void> {
    const all = await listFiles({ store: this.store }, identity);
    const listed = new Set(namesOf(all));
    const [lost, ...others] = namesOf(this.#finished ?? all).filter((name) => !listed.has(name));
    const more = others.length === 0 ? "" : ` and ${others.length} more`;
    if (lost !== undefined)
      this.#options.report(`Warning: something else has removed ${this.store.pathOf(lost)}${more}`);
    this.#damaged = this.#damaged.filter((name) => listed.has(name));
    const files = { ...all, segments: all.segments.filter(({ sequence }) => sequence !== this.#open?.sequence) };
    this.#finished = withoutFiles(files, this.#damaged);
    const kept = new Set([...namesOf(this.#finished), ...this.#damaged]);
    this.#replaced = files.segments.map(({ name }) => name).filter((name) => !kept.has(name));
  }

  async #finishSegment(): Promise<void> {
    const segment = this.#open;
    if (segment === undefined) return;
    const name = segmentName(this.#files.history, segment.sequence, segment);
    await this.#sink.finish(segment, name);
    const segments = [...this.#files.segments, { ...segment, name, isOpen: false }];
    this.#finished = catalogOf({ ...this.#files, segments });
    this.#open = undefined;
    this.#sequence++;
  }

  #writeText(name: string, text: string): Promise<void> {
    return this.store.write(name, Buffer.from(text));
  }

  async #recover(): Promise<void> {
    const { report } = this.#options;
    const identity = await readIdentity(this.store);
    // A failure is only a warning, because a bucket's policy may not permit listing or aborting uploads.
    await this.store.removeUnfinished().catch((error: unknown) => report(`Warning: ${messageOf(error)}`));
    if (identity === undefined) return;
    const listing = await listFiles({ store: this.store }, identity);
    const sequences = [...listing.segments, ...listing.open].map(({ sequence }) => sequence);
    this.#sequence = sequences.reduce((most, sequence) => Math.max(most, sequence), 0) + 1;
    await finishOpenSegments(listing, report);
    await this.#list(identity);
    for (const span of this.#files.missing) report(`Warning: ${this.dir} lacks the file with ${describeSpan(span)}`);
    const { end, markMs, damaged } = await findLogEnd(this.#files, report);
    [this.#end, this.#recoveredMarkMs] = [end, markMs];
    // Without the damaged segment, the newest revision cannot be restored, so the backup will take a new snapshot.
    if (damaged !== undefined) this.markDamaged(damaged);
  }
}

function namesOf({ snapshots, segments }: Files): string[] {
  return [...snapshots, ...segments].map(({ name }) => name);
}
