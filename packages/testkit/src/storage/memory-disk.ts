/**
 * An in-memory Disk that distinguishes written from synced data. A power loss keeps what was synced, and each unsynced
 * sector and name at random. A killed process loses nothing, because the page cache survives. A failed sync marks the
 * pages clean without saving them, as Linux does. An instance is one process's view: after a kill or a power loss it is
 * dead, and a new instance replaces it.
 *
 * Files are in memory-file.ts, directories in memory-directory.ts.
 */
import { CodedError, type Disk, type DiskFile, type OpenMode, type Random } from "@quorate/base";
import { change, type DirNode, isFile, type Node, newDir, settledDir, survivingDir } from "./memory-directory.ts";
import { MemoryFile, type PowerLossOptions, SECTOR_BYTES } from "./memory-file.ts";

const DEFAULT_KEPT_OPERATIONS = 100_000;

/** A call that changes the disk or syncs it. `path` is the file's name at the time of the call. */
export type DiskOperation = {
  readonly kind: "create" | "write" | "truncate" | "datasync" | "sync" | "rename" | "remove" | "makeDir" | "syncDir";
  readonly path: string;
  /** New name of a renamed file; length of a write; size after a truncation. */
  readonly to?: string;
  readonly length?: number;
};

/** Thrown by the call during which the power fails, and by all later calls. */
export class PowerLoss extends Error {
  override readonly name = "PowerLoss";
}

export type MemoryDiskOptions = {
  /** How many operations `operations` keeps; 0 disables recording. Default: 100,000. */
  readonly keptOperations?: number;
};

export class MemoryDisk implements Disk {
  /** The most recently started operations, oldest first. Readers may clear it. */
  readonly operations: DiskOperation[] = [];
  /** Injects `IoFailed`: true fails the operation without effect, and a number fails a write after that many bytes. */
  fails: (operation: DiskOperation) => boolean | number = () => false;
  /** A write that would make all files together larger stores what fits, and fails with `NoSpace`. */
  capacityBytes: number = Number.POSITIVE_INFINITY;
  /** Called before such a write. */
  onFull: (path: string, missingBytes: number) => void = () => {};
  readonly #options: MemoryDiskOptions;
  readonly #keptOperations: number;
  #begun = 0;
  #powerLossAt = Number.POSITIVE_INFINITY;
  #root: DirNode = newDir();
  #isAlive = true;

  constructor(options: MemoryDiskOptions = {}) {
    this.#options = options;
    this.#keptOperations = options.keptOperations ?? DEFAULT_KEPT_OPERATIONS;
  }

  /** False after a power loss or a kill. */
  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** The number of operations started so far, recorded or not. */
  get begun(): number {
    return this.#begun;
  }

  get freeBytes(): number {
    const { capacityBytes } = this;
    return capacityBytes === Number.POSITIVE_INFINITY ? capacityBytes : Math.max(0, capacityBytes - sizeOf(this.#root));
  }

  /** Cuts the power after this many more operations; Infinity for never. */
  armPowerLoss(operations: number): void {
    this.#powerLossAt = this.#begun + operations;
  }

  /** Cuts the power now, and returns the disk after the reboot. This instance is dead afterwards. */
  afterPowerLoss(random: Random, options: PowerLossOptions = {}): MemoryDisk {
    this.#isAlive = false;
    return this.#next(survivingDir(this.#root, random, options));
  }

  /**
   * Returns the disk for the next process after a kill: all writes are visible, and unsynced ones are still unsynced.
   */
  afterKill(): MemoryDisk {
    this.#isAlive = false;
    return this.#next(this.#root);
  }

  /** A copy with everything on it durable. */
  clone(): MemoryDisk {
    return this.#next(settledDir(this.#root));
  }

  /** A copy of the file's cached contents, including unreadable sectors. */
  contents(path: string): Uint8Array {
    return this.#file(path).contents();
  }

  /** Replaces a file durably. Open handles keep the old file. */
  replace(path: string, bytes: Uint8Array): void {
    const { dir, name } = this.#parent(path);
    const file = new MemoryFile(path, bytes);
    dir.live.set(name, file);
    dir.durable.set(name, file);
  }

  /** Corrupts bytes of a file, in the cache and on disk. Other unsynced data stays unsynced. */
  overwrite(path: string, bytes: Uint8Array, position: number): void {
    this.#file(path).overwrite(bytes, position);
  }

  /**
   * Makes the sector around `position` unreadable: reads of it fail with `IoFailed` until all of it is written again.
   */
  spoil(path: string, position: number): void {
    this.#file(path).spoil(position);
  }

  open(path: string, mode: OpenMode): DiskFile {
    this.#checkAlive();
    const { dir, name } = this.#parent(path);
    if (mode === "create") {
      if (dir.live.has(name)) throw failure("Exists", path);
      this.#begin({ kind: "create", path });
      const file = new MemoryFile(path);
      change(dir, (names) => void names.set(name, file));
      return this.#handle(path, file);
    }
    return this.#handle(path, this.#file(path));
  }

  exists(path: string): boolean {
    this.#checkAlive();
    return this.#find(path) !== undefined;
  }

  list(dir: string): string[] {
    this.#checkAlive();
    return [...this.#dir(dir).live.keys()].sort();
  }

  makeDir(dir: string): void {
    this.#checkAlive();
    let at = this.#root;
    let path = "";
    for (const name of partsOf(dir)) {
      path += `/${name}`;
      let child = at.live.get(name);
      if (child === undefined) {
        this.#begin({ kind: "makeDir", path });
        const made = newDir();
        change(at, (names) => void names.set(name, made));
        child = made;
      }
      if (isFile(child)) throw failure("IoFailed", path);
      at = child;
    }
  }

  rename(from: string, to: string): void {
    this.#checkAlive();
    const { dir, name } = this.#parent(from);
    const target = this.#parent(to);
    if (target.dir !== dir) throw new Error("renames between directories are not modelled");
    const node = dir.live.get(name);
    if (node === undefined) throw failure("NotFound", from);
    this.#begin({ kind: "rename", path: from, to });
    change(dir, (names) => {
      // The old name may never have become durable, or may refer to an older file again.
      if (names.get(name) === node) names.delete(name);
      names.set(target.name, node);
      if (isFile(node)) node.path = to;
    });
  }

  remove(path: string): void {
    this.#checkAlive();
    const { dir, name } = this.#parent(path);
    if (!dir.live.has(name)) throw failure("NotFound", path);
    this.#begin({ kind: "remove", path });
    change(dir, (names) => void names.delete(name));
  }

  syncDir(path: string): void {
    this.#checkAlive();
    const dir = this.#dir(path);
    this.#begin({ kind: "syncDir", path });
    dir.durable = new Map(dir.live);
    dir.pending = [];
  }

  #handle(path: string, file: MemoryFile): DiskFile {
    let isOpen = true;
    const use = (): void => {
      this.#checkAlive();
      if (!isOpen) throw failure("IoFailed", `${path} (closed)`);
    };
    const sync = (kind: "datasync" | "sync"): void => {
      use();
      const isSaved = this.#verdict({ kind, path: file.path }) === false;
      if (isSaved) return file.sync();
      file.forget();
      throw failure("IoFailed", path);
    };
    return {
      path,
      read: (target, position) => {
        use();
        const count = file.read(target, position);
        if (count === undefined) throw failure("IoFailed", `${path} (a sector cannot be read)`);
        return count;
      },
      write: (bytes, position) => {
        use();
        const verdict = this.#verdict({ kind: "write", path: file.path, length: bytes.length });
        if (verdict === false) return this.#write(file, bytes, position);
        if (verdict !== true) file.write(bytes.subarray(0, wholeSectors(position, verdict)), position);
        throw failure("IoFailed", path);
      },
      size: () => {
        use();
        return file.size;
      },
      truncate: (size) => {
        use();
        this.#begin({ kind: "truncate", path: file.path, length: size });
        file.truncate(size);
      },
      datasync: () => sync("datasync"),
      sync: () => sync("sync"),
      close: () => {
        use();
        isOpen = false;
      },
    };
  }

  #write(file: MemoryFile, bytes: Uint8Array, position: number): void {
    const missing = position + bytes.length - file.size - this.freeBytes;
    if (missing <= 0) return file.write(bytes, position);
    this.onFull(file.path, missing);
    file.write(bytes.subarray(0, wholeSectors(position, bytes.length - missing)), position);
    throw failure("NoSpace", file.path);
  }

  #next(root: DirNode): MemoryDisk {
    const next = new MemoryDisk(this.#options);
    next.#root = root;
    return next;
  }

  #checkAlive(): void {
    if (!this.#isAlive) throw new PowerLoss("this disk is dead");
  }

  #begin(operation: DiskOperation): void {
    if (this.#verdict(operation) !== false) throw failure("IoFailed", operation.path);
  }

  /** Counts an operation, and returns its injected failure, or false. */
  #verdict(operation: DiskOperation): boolean | number {
    if (this.#begun >= this.#powerLossAt) {
      this.#isAlive = false;
      throw new PowerLoss(`power loss before ${operation.kind} ${operation.path}`);
    }
    this.#begun++;
    if (this.#keptOperations > 0) this.#keep(operation);
    return this.fails(operation);
  }

  #keep(operation: DiskOperation): void {
    if (this.operations.length >= this.#keptOperations) this.operations.splice(0, Math.ceil(this.#keptOperations / 2));
    this.operations.push(operation);
  }

  #find(path: string): Node | undefined {
    let at: Node | undefined = this.#root;
    for (const name of partsOf(path)) {
      if (at === undefined || isFile(at)) return undefined;
      at = at.live.get(name);
    }
    return at;
  }

  #dir(path: string): DirNode {
    const node = this.#find(path);
    if (node === undefined || isFile(node)) throw failure("NotFound", path);
    return node;
  }

  #file(path: string): MemoryFile {
    const node = this.#find(path);
    if (node === undefined || !isFile(node)) throw failure("NotFound", path);
    return node;
  }

  #parent(path: string): { readonly dir: DirNode; readonly name: string } {
    const parts = partsOf(path);
    const name = parts.pop();
    if (name === undefined) throw failure("IoFailed", path);
    return { dir: this.#dir(parts.join("/")), name };
  }
}

/** The bytes that a write stores if it fails after `length` bytes: file systems allocate whole blocks. */
function wholeSectors(position: number, length: number): number {
  return Math.max(0, length - ((position + length) % SECTOR_BYTES));
}

function sizeOf(node: Node): number {
  return isFile(node) ? node.size : [...node.live.values()].reduce((sum, child) => sum + sizeOf(child), 0);
}

function partsOf(path: string): string[] {
  return path.split("/").filter((part) => part !== "" && part !== ".");
}

function failure(code: "NotFound" | "Exists" | "IoFailed" | "NoSpace", path: string): Error {
  return new CodedError(`${path}: ${code}`, { code });
}
