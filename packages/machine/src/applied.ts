/** The inputs and the result of applying an entry. */
import type { AlarmMember } from "@quorate/proto";
import type { MachineErrorCode } from "./errors.ts";
import type { OpOutcome } from "./kv/outcome.ts";
import type { RevokedKeys } from "./lease/revoked-keys.ts";

/** An entry of type EntryNormal. */
export type NormalEntry = { readonly index: number; readonly data: Uint8Array | undefined };

export type ApplyOptions = {
  /** Whether a local caller waits for this request; if not, no rows are read. It never changes the effect. */
  readonly isWanted: (requestId: bigint) => boolean;
  /** False if no local caller waits for anything: then ids need not be read. */
  readonly isAnyWanted?: () => boolean;
  /** The backend's size in bytes, as it counts against the quota. */
  readonly sizeBytes: number;
  /** Infinity for none. */
  readonly quotaBytes: number;
};

/** The result of an entry. `revision` is the store's after it, for the header. */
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
  /** Done, without a response: revocations, checkpoints, attributes, versions, users and roles, empty entries. */
  | {
      readonly kind: "done";
      readonly revision: number;
      /** Describes the keys that a lease's revocation deleted, if a local caller waits for it. */
      readonly revoked?: RevokedKeys;
    }
  /** The request had no effect, except for `NoSpace` of a request that was admitted before the alarm. */
  | { readonly kind: "failed"; readonly revision: number; readonly code: MachineErrorCode }
  /** The entry had been applied before. */
  | { readonly kind: "skipped" };

export type Applied = {
  /** The id of the waiting request; 0n for none. */
  readonly requestId: bigint;
  readonly outcome: Outcome;
  /** This member's quota was found exceeded: it should raise a NOSPACE alarm through the log. */
  readonly overQuota: boolean;
};
