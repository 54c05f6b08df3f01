/** When a log file is put aside, what it is called then, and which of those go: the rules and names of lumberjack, which etcd rotates with. */

export type LogRotation = {
  /** A file that would grow beyond this is put aside. */
  readonly maxBytes: number;
  /** Infinity: however old. */
  readonly maxAgeMs: number;
  /** Infinity: however many. */
  readonly maxBackups: number;
  /** Names tell the local time; otherwise UTC. */
  readonly isLocalTime: boolean;
  readonly compresses: boolean;
};

const COMPRESSED = ".gz";
const STAMP = /^(\d{4})-(\d{2})-(\d{2})T(\d{2})-(\d{2})-(\d{2})\.(\d{3})$/;

/** A file that was put aside, compressed or not. */
type Backup = { readonly name: string; readonly atMs: number };

export class BackupNames {
  readonly #prefix: string;
  readonly #extension: string;
  readonly #isLocalTime: boolean;

  /** @param fileName of the log, without its folder. */
  constructor(fileName: string, isLocalTime: boolean) {
    const dot = fileName.lastIndexOf(".");
    this.#extension = dot < 0 ? "" : fileName.slice(dot);
    this.#prefix = `${dot < 0 ? fileName : fileName.slice(0, dot)}-`;
    this.#isLocalTime = isLocalTime;
  }

  /** What the file is called that is put aside at this time. */
  nameAt(ms: number): string {
    // A time whose UTC reads like the local time of this one.
    const shown = this.#isLocalTime ? ms - new Date(ms).getTimezoneOffset() * 60_000 : ms;
    const stamp = new Date(shown).toISOString().slice(0, -1).replaceAll(":", "-");
    return `${this.#prefix}${stamp}${this.#extension}`;
  }

  /** Those among the files of a folder that were put aside, the newest first. */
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

export type Cleaning = { readonly remove: readonly string[]; readonly compress: readonly string[] };

/** What happens to files that were put aside. @param backups the newest first. */
export function cleaningOf(backups: readonly Backup[], rotation: LogRotation, nowMs: number): Cleaning {
  // A file and what it is being compressed to count as one.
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
