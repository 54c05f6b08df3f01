/**
 * The only writer of a backup folder. It appends to the open segment, and otherwise only adds and removes whole files.
 * Its operations run one at a time. After a failed one the folder is still valid, and the operation can be repeated.
 */
import { randomBytes } from "node:crypto";
import { copyFile, type FileHandle, open, readdir, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { constants, deflateRaw } from "node:zlib";
import { assert, hasCode, messageOf } from "@quorate/base";
import { type DataDirLock, lockDataDir, renameDurably, syncPath } from "@quorate/storage";
import { BackupError } from "../errors.ts";
import { type Block, encodePayload, extend, frame, NO_FINGERPRINT } from "../folder/block.ts";
import { type Catalog, catalogOf, describeSpan, type Files, withoutFiles } from "../folder/catalog.ts";
import {
  encodeIdentity,
  gapName,
  IDENTITY_NAME,
  type Identity,
  openSegmentName,
  PARTIAL,
  type Segment,
  type Span,
  segmentName,
  snapshotName,
} from "../folder/names.ts";
import { listFiles, readIdentity } from "../folder/node-catalog.ts";
import { readSegment, scanOpenSegment } from "../folder/node-segment-file.ts";
import { followsSilence, isSegmentFull } from "./schedule.ts";

/** The last revision that is saved, or is in a recorded gap. */
export type LogEnd = { readonly revision: number; readonly fingerprint: number };

export type WriterOptions = { readonly segmentIntervalMs: number; readonly report: (message: string) => void };

/** The files have all values, and snapshots the hashes of passwords. */
const FILE_MODE = 0o600;
const DOWNLOAD_NAME = `snapshot${PARTIAL}`;
const SMALL_FILE_NAME = `file${PARTIAL}`;
/** Our temporary files, and those of `saveSnapshot`. The folder may have other files too. */
const TEMPORARY = /^(\.?snapshot\.part(\.[\da-f]{8}\.part)?|file\.part)$/;

export class FolderWriter {
  readonly dir: string;
  readonly #options: WriterOptions;
  readonly #lock: DataDirLock;
  /** Of the finished files. Undefined until the cluster has been reached for the first time. */
  #finished: Catalog | undefined;
  #end: LogEnd | undefined;
  #historyId: bigint | undefined;
  #recoveredMarkMs: number | undefined;
  #sequence = 1;
  #file: FileHandle | undefined;
  /** The synced part of `#file`. */
  #open: Segment | undefined;
  #damaged: readonly string[] = [];
  #queue: Promise<unknown> = Promise.resolve();

  private constructor(dir: string, lock: DataDirLock, options: WriterOptions) {
    this.dir = dir;
    this.#lock = lock;
    this.#options = options;
  }

  /** Creates and locks the folder, and finishes what a killed process has left. @throws BackupError */
  static async open(dir: string, options: WriterOptions): Promise<FolderWriter> {
    const lock = await lockDataDir(dir).catch((error: unknown) => {
      if (hasCode(error, "Locked")) throw new BackupError("Locked", `${dir} is in use by another process`);
      throw new BackupError("NotABackup", messageOf(error).replace("a data directory", "a backup folder"), error);
    });
    const writer = new FolderWriter(dir, lock, options);
    try {
      await writer.#recover();
      return writer;
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /** With the open segment. */
  get catalog(): Catalog | undefined {
    const [finished, open] = [this.#finished, this.#open];
    return finished && open ? catalogOf({ ...finished, segments: [...finished.segments, open] }) : finished;
  }

  get clusterId(): bigint {
    return this.#finished?.clusterId ?? 0n;
  }

  /** Undefined until the cluster has had one. */
  get historyId(): bigint | undefined {
    return this.#historyId;
  }

  /** Undefined while the folder is empty. */
  get end(): LogEnd | undefined {
    return this.#end;
  }

  /** When an earlier run last had all changes of the cluster, if its last segment says so. */
  get recoveredMarkMs(): number | undefined {
    return this.#recoveredMarkMs;
  }

  /** How many of the files in the folder were found to be damaged. */
  get damagedFiles(): number {
    return this.#damaged.length;
  }

  /** Where a snapshot waits for `addSnapshot`. */
  get downloadPath(): string {
    return join(this.dir, DOWNLOAD_NAME);
  }

  /** Makes an empty folder the backup of this cluster, with a log that starts after `revision`. */
  begin(clusterId: bigint, revision: number): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#finished === undefined) {
        const identity = { history: randomBytes(4).toString("hex"), clusterId };
        await this.#writeSmallFile(IDENTITY_NAME, encodeIdentity(identity));
        await this.#list(identity);
      }
      this.#end = { revision, fingerprint: NO_FINGERPRINT };
    });
  }

  /** Records the ID of the history that the log continues. */
  setHistoryId(historyId: bigint): Promise<void> {
    return this.#inTurn(async () => {
      const { history, clusterId } = this.#files;
      await stat(join(this.dir, IDENTITY_NAME));
      await this.#writeSmallFile(IDENTITY_NAME, encodeIdentity({ history, clusterId, historyId }));
      this.#historyId = historyId;
    });
  }

  /** Resolves when the block is synced. */
  append(block: Block): Promise<void> {
    return this.#inTurn(async () => {
      assert(block.after === this.#end?.revision, "a block continues the log");
      const payload = encodePayload(block);
      const bytes = frame(await promisify(deflateRaw)(payload, { level: constants.Z_BEST_SPEED }), payload.length);
      if (this.#open !== undefined && followsSilence(this.#open, block)) await this.#finishSegment();
      const name = openSegmentName(this.#files.history, this.#sequence);
      const at = this.#open?.bytes ?? 0;
      await this.#write(name, bytes, at);
      const extent = extend(this.#open, block);
      this.#open = { ...extent, name, sequence: this.#sequence, bytes: at + bytes.length, isOpen: true };
      this.#end = { revision: extent.last, fingerprint: block.fingerprint };
      if (isSegmentFull(this.#open, this.#options.segmentIntervalMs)) await this.#finishSegment();
    });
  }

  /** The log continues after the gap. `cause` is for whoever reads the file. */
  addGap(span: Span, timeMs: number, cause: string): Promise<void> {
    return this.#inTurn(async () => {
      await this.#finishSegment();
      const name = gapName(this.#files.history, span, timeMs);
      await this.#writeSmallFile(name, `The log lacks ${describeSpan(span)}: ${cause}.\n`);
      this.#finished = catalogOf({ ...this.#files, gaps: [...this.#files.gaps, { ...span, name, timeMs }] });
      this.#end = { revision: span.last, fingerprint: NO_FINGERPRINT };
    });
  }

  /** Returns its name. Finishes the segment first, so that the finished files alone have no hole before it. */
  addSnapshot(revision: number, timeMs: number): Promise<string> {
    return this.#inTurn(async () => {
      await this.#finishSegment();
      const name = snapshotName(this.#files.history, revision, timeMs);
      const { size: bytes } = await stat(this.downloadPath);
      await renameDurably(this.downloadPath, join(this.dir, name), this.dir);
      const snapshots = [...this.#files.snapshots, { name, bytes, revision, timeMs }];
      this.#finished = catalogOf({ ...this.#files, snapshots });
      return name;
    });
  }

  /** Removes finished files, in order. Appends do not wait for that. */
  async remove(names: readonly string[]): Promise<void> {
    this.#finished = withoutFiles(this.#files, names);
    for (const name of names) await rm(join(this.dir, name), { force: true });
    await this.refresh();
  }

  /** Leaves a file out of the catalog, so that nothing relies on it. It stays in the folder. */
  markDamaged(name: string): void {
    this.#damaged = [...this.#damaged, name];
    this.#finished = withoutFiles(this.#files, [name]);
  }

  /** Lists the folder again, in case somebody has removed files. */
  refresh(): Promise<void> {
    return this.#inTurn(() => this.#list(this.#files));
  }

  async close(): Promise<void> {
    try {
      await this.#inTurn(() => this.#finishSegment());
    } finally {
      await this.#file?.close();
      await this.#lock.release();
    }
  }

  get #files(): Catalog {
    assert(this.#finished !== undefined, "the folder has an identity");
    return this.#finished;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work).catch(async (error: unknown) => {
      // Nothing that this process writes could be restored any more.
      if (hasCode(error, "ENOENT") && (await this.#isRemoved())) throw this.#removed();
      throw error;
    });
    this.#queue = result.catch(() => {});
    return result;
  }

  async #isRemoved(): Promise<boolean> {
    const names = await readdir(this.dir).catch((): string[] => []);
    return ![IDENTITY_NAME, this.#open?.name ?? IDENTITY_NAME].every((name) => names.includes(name));
  }

  #removed(): BackupError {
    return new BackupError("Missing", `${this.dir} or its files were moved or removed while the backup was running`);
  }

  async #list(identity: Identity): Promise<void> {
    await stat(join(this.dir, IDENTITY_NAME));
    const listing = await listFiles(this.dir, identity);
    const listed = new Set(namesOf(listing));
    const [lost, ...others] = namesOf(this.#finished ?? listing).filter((name) => !listed.has(name));
    const more = others.length === 0 ? "" : ` and ${others.length} more`;
    if (lost !== undefined) this.#options.report(`Warning: something else has removed ${join(this.dir, lost)}${more}`);
    this.#damaged = this.#damaged.filter((name) => listed.has(name));
    this.#finished = withoutFiles(listing, this.#damaged);
  }

  async #write(name: string, bytes: Uint8Array, at: number): Promise<void> {
    const path = join(this.dir, name);
    this.#file ??= await open(path, "a", FILE_MODE);
    // By its name, to notice that it was removed. A failed write or sync leaves bytes that cannot be trusted.
    if ((await stat(path)).size !== at) await truncate(path, at);
    await this.#file.writeFile(bytes);
    await this.#file.datasync();
    if (at === 0) await syncPath(this.dir);
  }

  async #finishSegment(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
    const segment = this.#open;
    if (segment === undefined) return;
    const name = segmentName(this.#files.history, segment.sequence, segment);
    const from = join(this.dir, segment.name);
    await truncate(from, segment.bytes);
    await syncPath(from);
    await rename(from, join(this.dir, name));
    const segments = [...this.#files.segments, { ...segment, name, isOpen: false }];
    this.#finished = catalogOf({ ...this.#files, segments });
    this.#open = undefined;
    this.#sequence = Math.max(this.#sequence, segment.sequence + 1);
    await syncPath(this.dir);
  }

  async #writeSmallFile(name: string, text: string): Promise<void> {
    const temporary = join(this.dir, SMALL_FILE_NAME);
    await writeFile(temporary, text, { mode: FILE_MODE });
    await renameDurably(temporary, join(this.dir, name), this.dir);
  }

  async #recover(): Promise<void> {
    const identity = await readIdentity(this.dir);
    for (const name of await readdir(this.dir)) if (TEMPORARY.test(name)) await rm(join(this.dir, name));
    if (identity === undefined) return;
    this.#historyId = identity.historyId;
    const listing = await listFiles(this.dir, identity);
    this.#finished = catalogOf(listing);
    this.#sequence = Math.max(this.#files.segments.at(-1)?.sequence ?? 0, ...listing.open) + 1;
    for (const sequence of listing.open) await this.#recoverSegment(sequence);
    const { segments, gaps, snapshots } = this.#files;
    for (const span of this.#files.missing)
      this.#options.report(`Warning: ${this.dir} lacks the file with ${describeSpan(span)}`);
    const segment = segments.at(-1);
    const revision = Math.max(segment?.last ?? 0, gaps.at(-1)?.last ?? 0, snapshots.at(-1)?.revision ?? 0);
    const fingerprint = segment === undefined ? NO_FINGERPRINT : await this.#readLastSegment(segment);
    if (revision > 0) this.#end = { revision, fingerprint: revision === segment?.last ? fingerprint : NO_FINGERPRINT };
  }

  async #recoverSegment(sequence: number): Promise<void> {
    const name = openSegmentName(this.#files.history, sequence);
    const path = join(this.dir, name);
    const { last, damage } = await scanOpenSegment(path);
    if (damage !== undefined) {
      await copyFile(path, `${path}.damaged`);
      this.#options.report(`Warning: ${damage.message}; continuing before the damage, and keeping a copy`);
    }
    if (last === undefined) return rm(path);
    this.#open = { ...last.extent, name, sequence, bytes: last.end, isOpen: true };
    await this.#finishSegment();
  }

  /** Notes its last mark, and returns its last fingerprint. */
  async #readLastSegment(segment: Segment): Promise<number> {
    let fingerprint = NO_FINGERPRINT;
    try {
      for await (const { block } of readSegment(this.dir, segment)) {
        fingerprint = block.fingerprint;
        this.#recoveredMarkMs = block.marks.at(-1)?.sentMs ?? this.#recoveredMarkMs;
      }
      return fingerprint;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.#options.report(`Warning: ${error.message}`);
      // A new snapshot is then due.
      this.markDamaged(segment.name);
      return NO_FINGERPRINT;
    }
  }
}

function namesOf({ snapshots, segments }: Files): string[] {
  return [...snapshots, ...segments].map(({ name }) => name);
}
