/** The inputs and the result of applying an entry. */
import type { AlarmMember } from "@quorate/proto";
import type { MachineErrorCode } from "./errors.ts";
import type { OpOutcome } from "./kv/outcome.ts";
import type { RevokedKeys } from "./lease/revoked-keys.ts";

/** An entry of type EntryNormal. */
export type NormalEntry = { readonly index: number; readonly data: Uint8Array | undefined };

export type ApplyOptions = {
  /**
   * Returns true if a caller on this member is waiting for the request's result. If nobody is waiting, the machine
   * skips reading the KeyValues for the response. The entry changes the state in the same way in both cases.
   */
  readonly isWanted: (requestId: bigint) => boolean;
  /**
   * Returns true if any caller on this member is waiting for a result. If nobody is waiting, the machine can skip
   * decoding request ids.
   */
  readonly isAnyWanted?: () => boolean;
  /** The backend's size in bytes, as it counts against the quota. */
  readonly sizeBytes: number;
  /** The backend quota in bytes, or Infinity if there is no quota. */
  readonly quotaBytes: number;
  /** The most memory that the KeyValues in the response to a write may take. By default there is no limit. */
  readonly maxResponseBytes?: number | undefined;
};

/** The result of applying an entry. `revision` is the store's revision after the entry, for the response header. */
export type Outcome =
  | OpOutcome
  | { readonly kind: "compaction"; readonly revision: number; readonly compactRev: number }
  | { readonly kind: "leaseGrant"; readonly revision: number; readonly id: bigint; readonly ttlSeconds: number }
  | { readonly kind: "alarm"; readonly revision: number; readonly alarms: readonly AlarmMember[] }
  /** A user has logged in. `token` identifies the user if simple tokens are used. */
  | {
      readonly kind: "authenticated";
      readonly revision: number;
      readonly token: string;
      readonly authRevision: number;
    }
  /**
   * The entry succeeded and has no data to return. This covers lease revocations and checkpoints, member attributes,
   * versions, changes to users and roles, and empty entries.
   */
  | {
      readonly kind: "done";
      readonly revision: number;
      /** The keys that a lease revocation deleted. Set only if a caller on this member is waiting for the result. */
      readonly revoked?: RevokedKeys;
    }
  /**
   * The request failed and had no effect. There is one exception: a write that exceeds the quota before the NOSPACE
   * alarm is raised does take effect, but still reports `NoSpace`.
   */
  | { readonly kind: "failed"; readonly revision: number; readonly code: MachineErrorCode }
  /** The entry had been applied before. */
  | { readonly kind: "skipped" };

export type Applied = {
  /** The id by which the waiting caller is found. It is 0n if the entry has no id or the id was not read. */
  readonly requestId: bigint;
  readonly outcome: Outcome;
  /** True if the entry exceeded this member's quota. The member should then propose a NOSPACE alarm. */
  readonly overQuota: boolean;
};
