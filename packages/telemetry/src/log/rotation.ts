/** The names and retention of rotated log files. They follow lumberjack, which etcd uses. */

export type LogRotation = {
  /** A file that would grow beyond this is rotated. */
  readonly maxBytes: number;
  /** Rotated files that are older than this are removed. Infinity means no limit. */
  readonly maxAgeMs: number;
  /** The number of rotated files to keep. Infinity means no limit. */
  readonly maxBackups: number;
  /** Names use local time instead of UTC. */
  readonly isLocalTime: boolean;
  readonly compresses: boolean;
};

const COMPRESSED = ".gz";
const STAMP = /^(\d{4})-(\d{2})-(\d{2})T(\d{2})-(\d{2})-(\d{2})\.(\d{3})$/;

/** A rotated file, compressed or not. */
type Backup = { readonly name: string; readonly atMs: number };

export class BackupNames {
  readonly #prefix: string;
  readonly #extension: string;
  readonly #isLocalTime: boolean;

  /** @param fileName the log's name, without its directory. */
  constructor(fileName: string, isLocalTime: boolean) {
    const dot = fileName.lastIndexOf(".");
    this.#extension = dot < 0 ? "" : fileName.slice(dot);
    this.#prefix = `${dot < 0 ? fileName : fileName.slice(0, dot)}-`;
    this.#isLocalTime = isLocalTime;
  }

  /** Returns the name for a log file that is rotated at this time. */
  nameAt(ms: number): string {
    // Shifts the time so that its UTC representation is the local time.
    const shown = this.#isLocalTime ? ms - new Date(ms).getTimezoneOffset() * 60_000 : ms;
    const stamp = new Date(shown).toISOString().slice(0, -1).replaceAll(":", "-");
    return `${this.#prefix}${stamp}${this.#extension}`;
  }

  /** Returns the rotated log files among these file names, newest first. */
  among(names: readonly string[]): Backup[] {
    const backups: Backup[] = [];
    for (const name of names) {
      const atMs = this.#timeOf(name);
      if (atMs !== undefined) backups.push({ name, atMs });
    }
    return backups.sort((a, b) => b.atMs - a.atMs);
  }

  #timeOf(name: string): number | undefined {
    const bare = plainName(name);
    if (!bare.startsWith(this.#prefix) || !bare.endsWith(this.#extension)) return undefined;
    const stamp = STAMP.exec(bare.slice(this.#prefix.length, bare.length - this.#extension.length));
    if (stamp === null) return undefined;
    const [year = 0, month = 1, day, hour, minute, second, ms] = stamp.slice(1).map(Number);
    const parts = [year, month - 1, day, hour, minute, second, ms] as const;
    return this.#isLocalTime ? new Date(...parts).getTime() : Date.UTC(...parts);
  }
}

export type CleanupPlan = { readonly remove: readonly string[]; readonly compress: readonly string[] };

/**
 * Decides which rotated log files to remove and which to compress.
 * @param backups newest first.
 */
export function planCleanup(backups: readonly Backup[], rotation: LogRotation, nowMs: number): CleanupPlan {
  // A file and its partly written compressed copy count as one.
  const kept = new Set<string>();
  const remove: string[] = [];
  const compress: string[] = [];
  for (const { name, atMs } of backups) {
    kept.add(plainName(name));
    if (kept.size > rotation.maxBackups || nowMs - atMs > rotation.maxAgeMs) remove.push(name);
    else if (rotation.compresses && !name.endsWith(COMPRESSED)) compress.push(name);
  }
  return { remove, compress };
}

export function compressedName(name: string): string {
  return `${name}${COMPRESSED}`;
}

function plainName(name: string): string {
  return name.endsWith(COMPRESSED) ? name.slice(0, -COMPRESSED.length) : name;
}
