/** The options of an LMDB backend: its file, and the callbacks that report commits and failures. */
import type { AppliedPosition } from "@quorate/base";
import type { StorageError } from "../errors.ts";
import type { BackendObserver } from "../observer.ts";

export type LmdbBackendOptions = {
  /** Path of the file; its directory exists and belongs to this backend. */
  readonly file: string;
  /**
   * The wanted size of the memory map, from `mapSizeForQuota`. The actual map is larger if the data needs more, and
   * smaller if the process is short of address space.
   */
  readonly mapSizeBytes: number;
  /** Called after each finished commit. */
  readonly onCommitted?: (position: AppliedPosition) => void;
  readonly observer?: BackendObserver;
  /** The data is thrown away with the process. Commits run on the calling thread, and are not synced. */
  readonly isDisposable?: boolean | undefined;
  /** Commits and their syncs block the calling thread. This is for commands that have nothing else to do. */
  readonly isInline?: boolean | undefined;
  /** Called once, when the backend can no longer be trusted. */
  readonly onFailure: (error: StorageError) => void;
};
