/**
 * Tracks the state files that are open for a follower or a backup. A deleted file keeps its space until it is closed.
 * So a slow reader would hold a replaced state for as long as it likes, while the log needs that space.
 */
import { StorageError } from "@quorate/storage";
import type { FileSystem, ReadableFile } from "./file-system.ts";
import { statesIn } from "./state-files.ts";

type Reader = { readonly index: number; readonly close: () => Promise<void> };

export class OpenStates {
  /** Use this to read states. */
  readonly files: FileSystem;
  readonly #readers = new Set<Reader>();

  constructor(files: FileSystem) {
    this.files = { ...files, open: async (path) => this.#track(await files.open(path), path) };
  }

  /** Closes the states before `index`. Their readers fail with `NoSpace`. */
  async closeBefore(index: number): Promise<void> {
    for (const reader of [...this.#readers]) if (reader.index < index) await reader.close();
  }

  #track(file: ReadableFile, path: string): ReadableFile {
    let closing: Promise<void> | undefined;
    const [index = 0] = statesIn([path.slice(path.lastIndexOf("/") + 1)]);
    const close = (): Promise<void> => {
      this.#readers.delete(reader);
      closing ??= file.close();
      return closing;
    };
    const reader = { index, close };
    this.#readers.add(reader);
    const explain = (error: unknown): never => {
      if (closing === undefined) throw error;
      throw new StorageError("NoSpace", `${path} was removed while it was read, because its space was needed`, {
        path,
      });
    };
    return {
      read: (at, length) => file.read(at, length).catch(explain),
      size: () => file.size().catch(explain),
      close,
    };
  }
}
