/** The options and results of the functions that work on the storage of a stopped replica. They are public API. */
import type { Logger } from "@quorate/base";
import type { OpenStorage } from "./ports.ts";
import type { ReplicaOptions, SnapshotPoint, State } from "./replica.ts";

/** A stopped replica, named by the options with which it ran. */
export type StoredReplica = {
  readonly id: number;
  readonly cluster?: string | undefined;
  readonly storage: OpenStorage;
};

/** The last entry of a log. The newer of two logs has the higher term or, with equal terms, the higher index. */
export type LogEnd = { readonly term: number; readonly index: number };

/** Describes a replica of a new cluster. After the restore or recovery, pass the same values to `startReplica`. */
export type NewReplica = {
  readonly id: number;
  /** The voters of the new cluster. Their ids and URLs may differ from those in the old cluster. */
  readonly members: Readonly<Record<number, string>>;
  /** A name that no earlier cluster had, so that replicas of the old cluster are refused. */
  readonly cluster: string;
  /** The storage for the new replica, which must be empty. */
  readonly storage: OpenStorage;
  readonly logger?: Logger | undefined;
};

export type RestoreOptions = NewReplica & {
  /** The bytes of `replica.backup()`. Every member needs the same backup. */
  readonly backup: State;
};

/** `members` must list only this replica. `machine` must be new and empty, and must not be reused afterwards. */
export type RecoverOptions<Result, Command = Uint8Array> = NewReplica &
  Pick<ReplicaOptions<Result, Command>, "machine" | "codec"> & {
    /** The surviving replica of the old cluster, which may be a learner. Its data is only read. */
    readonly from: StoredReplica;
  };

export type RecoveryReport = SnapshotPoint & {
  /**
   * The number of commands after the survivor's snapshot for which `apply` returned; `rejected` counts those for which
   * it threw. If more were rejected than you expect, check `machine` and `codec`.
   */
  readonly applied: number;
  readonly rejected: number;
};
