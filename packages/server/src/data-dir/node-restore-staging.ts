/**
 * Manages the files of --restore-from in a data directory. The restored data moves through the three locations below.
 * Each move is one atomic rename, so a crash can leave incomplete data only in a work folder.
 *
 *     DIR/restore-from.tmp/work-RANDOM                 downloads, and the restore in progress
 *     DIR/restore-from.tmp/staged-PLAN-MEMBER-CLUSTER  a complete `member` directory
 *     DIR/member                                       the same, once the members have agreed
 */
import { readdirSync, realpathSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { assert, idToHex } from "@quorate/base";
import type { Staged } from "@quorate/control";
import { pathExists, renameDurably } from "@quorate/files";
import { createNodeDisk, type DataDir, dataDir, hasWal } from "@quorate/storage";
import { removeHistoryRecord } from "./node-history-file.ts";
import { removeJoinRecord } from "./node-join-record.ts";
import { removeUncleanStops } from "./node-unclean-stops.ts";

const FOLDER = "restore-from.tmp";
const STAGED = /^staged-([\da-f]+)-([\da-f]+)-([\da-f]+)$/;
/** Removal is retried, because the child of a killed process may still be writing to the folder. */
const REMOVAL = { recursive: true, force: true, maxRetries: 10 } as const;

export class Staging {
  readonly #dir: DataDir;
  readonly #folder: string;

  /** The caller holds the directory's lock. */
  constructor(dir: DataDir) {
    this.#dir = dir;
    this.#folder = join(dir.root, FOLDER);
  }

  get staged(): Staged | undefined {
    const [, planId, member, cluster] = STAGED.exec(this.#stagedName ?? "") ?? [];
    if (planId === undefined) return undefined;
    return { planId, memberId: BigInt(`0x${member}`), clusterId: BigInt(`0x${cluster}`) };
  }

  /** Runs `work` in a new folder, after removing what interrupted work has left. */
  async inWorkFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    for (const name of this.#names) if (!STAGED.test(name)) await rm(join(this.#folder, name), REMOVAL);
    const folder = await mkdtemp(join(this.#folder, "work-"));
    try {
      return await work(folder);
    } finally {
      await rm(folder, REMOVAL);
    }
  }

  /**
   * Moves `member` from the restored data directory `root` to the staging folder. The data stays there until all
   * members have agreed to use it.
   */
  async stage(root: string, { planId, memberId, clusterId }: Staged): Promise<void> {
    const name = `staged-${planId}-${idToHex(memberId)}-${idToHex(clusterId)}`;
    assert(STAGED.test(name), "a plan's id is hexadecimal");
    await renameDurably(join(root, "member"), join(this.#folder, name), this.#folder);
    createNodeDisk().syncDir(this.#dir.root);
  }

  async discardStaged(): Promise<void> {
    const name = this.#stagedName;
    if (name === undefined) return;
    const discarded = join(this.#folder, `discarded-${name}`);
    await renameDurably(join(this.#folder, name), discarded, this.#folder);
    await rm(discarded, REMOVAL);
  }

  /** Renames the restored copy to `member`. The data directory must have no WAL, backend or snapshots. */
  async install(): Promise<void> {
    const name = this.#stagedName;
    assert(name !== undefined, "a directory is staged");
    const member = join(this.#dir.root, "member");
    await this.#clear(member);
    await renameDurably(join(this.#folder, name), member, this.#dir.root);
    await this.finishInstall();
  }

  /**
   * Runs the last steps of `install`, which move the WAL to --wal-dir and remove the staging folder. Each start with
   * --restore-from calls this too, in case a crash interrupted those steps.
   */
  async finishInstall(): Promise<void> {
    if (!pathExists(this.#folder)) return;
    const disk = createNodeDisk();
    const inside = dataDir(this.#dir.root);
    if (hasWal(disk, inside)) await this.#moveWal(inside.wal);
    if (hasWal(disk, this.#dir)) await this.remove();
  }

  async remove(): Promise<void> {
    await this.discardStaged();
    await rm(this.#folder, REMOVAL);
  }

  /** Moves the restored WAL, which is a single file, to --wal-dir. It is copied, because that may be another volume. */
  async #moveWal(from: string): Promise<void> {
    const { wal } = this.#dir;
    await mkdir(wal, { recursive: true, mode: 0o700 });
    if (realpathSync(from) === realpathSync(wal)) return;
    const temp = join(wal, FOLDER);
    for (const name of readdirSync(from).filter((one) => one.endsWith(".wal") && !pathExists(join(wal, one)))) {
      await copyFile(join(from, name), temp);
      await renameDurably(temp, join(wal, name), wal);
    }
    await rm(from, REMOVAL);
    createNodeDisk().syncDir(join(this.#dir.root, "member"));
  }

  /**
   * Removes the JSON marker files and empty folders that an interrupted first start left in `member`. If other files
   * remain, such as a damaged backend, the directory is renamed instead.
   */
  async #clear(member: string): Promise<void> {
    removeHistoryRecord(this.#dir);
    removeJoinRecord(this.#dir);
    removeUncleanStops(this.#dir);
    if (!pathExists(member)) return;
    const hasFiles = readdirSync(member, { recursive: true, withFileTypes: true }).some((one) => !one.isDirectory());
    await (hasFiles ? rename(member, `${member}.before-restore-${Date.now()}`) : rm(member, REMOVAL));
  }

  get #names(): string[] {
    return pathExists(this.#folder) ? readdirSync(this.#folder) : [];
  }

  get #stagedName(): string | undefined {
    return this.#names.find((name) => STAGED.test(name));
  }
}
