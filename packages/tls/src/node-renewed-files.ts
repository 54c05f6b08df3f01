/**
 * Reloads files that change while the process runs. A file may be overwritten or replaced by a rename, or a symlink in
 * its path may change. Each use checks the files' metadata, which takes microseconds, and rereads the files if they
 * have changed. A file system watcher would miss changed symlinks, and would not work on most network disks.
 */
import { readFileSync, statSync } from "node:fs";

/**
 * Some file systems have timestamps with a resolution of two seconds, so a second change may keep the timestamp of the
 * first. A file that is younger than this is therefore reread at every use.
 */
const RECENT_MS = 2_000;

export type RenewedFilesOptions<T> = {
  readonly paths: readonly string[];
  /** The initial contents, one character per byte, and their parsed value. */
  readonly first: { readonly texts: readonly string[]; readonly value: T };
  /**
   * Parses new contents.
   * @throws if they are unusable.
   */
  readonly read: (texts: readonly string[]) => T;
  readonly onRenewed: (value: T) => void;
  /** Called with the reason if changed files are unusable. The same reason is not reported twice in a row. */
  readonly onFailure: (why: string) => void;
};

export class RenewedFiles<T> {
  readonly #options: RenewedFilesOptions<T>;
  #value: T;
  /** The contents read last, valid or not. */
  #text: string;
  /** The files' inodes, sizes and change times at the last read. Undefined forces the next use to reread the files. */
  #stamp: string | undefined;
  /** Whether `#text` is valid. */
  #isTextValid = true;
  /** Why the files cannot be used, while that is so. */
  #trouble: string | undefined;

  constructor(options: RenewedFilesOptions<T>) {
    this.#options = options;
    this.#value = options.first.value;
    this.#text = options.first.texts.join("\0");
  }

  /** The current value: the same object until the files change. Unusable files leave it unchanged. */
  current(): T {
    const { paths } = this.#options;
    const { stamp, isRecent } = stampOf(paths);
    if (stamp === this.#stamp) return this.#value;
    this.#stamp = isRecent ? undefined : stamp;
    try {
      const texts = paths.map((path) => readFileSync(path, "latin1"));
      if (stampOf(paths).stamp === stamp) this.#take(texts);
      // The files changed during the read, which may have mixed old and new contents.
      else this.#stamp = undefined;
    } catch (error) {
      // The error may be temporary, such as a lack of file descriptors, so the next use tries again.
      this.#stamp = undefined;
      this.#fail((error as Error).message);
    }
    return this.#value;
  }

  /** Whether the files, as they are now, can be read and are valid. */
  areUsable(): boolean {
    this.current();
    return this.#trouble === undefined;
  }

  #take(texts: readonly string[]): void {
    const text = texts.join("\0");
    if (text === this.#text) {
      // The files may have been unreadable in between.
      if (this.#isTextValid) this.#trouble = undefined;
      return;
    }
    this.#text = text;
    this.#isTextValid = false;
    this.#value = this.#options.read(texts);
    this.#isTextValid = true;
    this.#trouble = undefined;
    this.#options.onRenewed(this.#value);
  }

  #fail(why: string): void {
    if (why === this.#trouble) return;
    this.#trouble = why;
    this.#options.onFailure(why);
  }
}

/**
 * Returns a string that changes when any file is replaced or modified. It uses ctime, because tools can reset mtime.
 */
function stampOf(paths: readonly string[]): { readonly stamp: string; readonly isRecent: boolean } {
  const nowMs = Date.now();
  let stamp = "";
  let isRecent = false;
  for (const path of paths) {
    try {
      const { dev, ino, size, ctimeMs } = statSync(path);
      stamp += `${dev}:${ino}:${size}:${ctimeMs} `;
      isRecent ||= Math.abs(nowMs - ctimeMs) < RECENT_MS;
    } catch {
      // The read will report the error.
      stamp += "none ";
    }
  }
  return { stamp, isRecent };
}
