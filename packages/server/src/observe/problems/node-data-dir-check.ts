/**
 * Finds the faults of a data directory that writes do not reveal. A member writes through open files, which keep
 * working after they are deleted, and need neither a permission nor an inode.
 */
import { access, constants, readdir, statfs } from "node:fs/promises";
import { hasCode } from "@quorate/base";
import type { DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";

type Fault = "missing" | "read-only" | "inodes";

/** A new WAL segment, a snapshot and a defragmentation together create fewer files than this. */
const MIN_FREE_INODES = 16;
const MESSAGES: Readonly<Record<Fault, string>> = {
  missing: "the WAL or the backend was deleted or moved; this member loses its data when it stops",
  "read-only": "this member is not allowed to create files in its data directory",
  inodes: "the disk of the data directory is running out of inodes",
};

export class DataDirCheck {
  /** The result of the last check. */
  fault: Fault | undefined;
  readonly #dir: DataDir;
  readonly #backendFile: () => string;
  readonly #logger: Pick<StructuredLogger, "info" | "error">;
  /** No second check starts while one runs, so a hung disk occupies only one thread of the pool. */
  #isChecking = false;

  constructor(dir: DataDir, backendFile: () => string, logger: Pick<StructuredLogger, "info" | "error">) {
    this.#dir = dir;
    this.#backendFile = backendFile;
    this.#logger = logger;
  }

  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const backendFile = this.#backendFile();
    const fault = await findFault(this.#dir, backendFile).catch((error: unknown) => faultOf(error) ?? this.fault);
    this.#isChecking = false;
    // A snapshot or a defragmentation may have replaced the backend during the check.
    if (fault === this.fault || backendFile !== this.#backendFile()) return;
    this.fault = fault;
    const fields = { "data-dir": this.#dir.root, "wal-dir": this.#dir.wal };
    if (fault === undefined) this.#logger.info("the data directory is usable again", fields);
    else this.#logger.error(MESSAGES[fault], fields);
  }
}

async function findFault({ wal, snap }: DataDir, backendFile: string): Promise<Fault | undefined> {
  if (!(await readdir(wal)).some((name) => name.endsWith(".wal"))) return "missing";
  for (const path of [backendFile, wal, snap]) await access(path, constants.W_OK);
  for (const path of [wal, snap]) {
    // A file system without a limit on inodes, such as Btrfs, reports a total of 0.
    const { files, ffree } = await statfs(path);
    if (files > 0 && ffree >= 0 && ffree < MIN_FREE_INODES) return "inodes";
  }
  return undefined;
}

/** Returns undefined for an error that says nothing about the directory, such as a lack of file descriptors. */
function faultOf(error: unknown): Fault | undefined {
  if (hasCode(error, "ENOENT")) return "missing";
  return ["EACCES", "EPERM", "EROFS"].some((code) => hasCode(error, code)) ? "read-only" : undefined;
}
