/**
 * A member's validated configuration, with derived values filled in. Fields have etcd's names, times are in
 * milliseconds, sizes are in bytes, and Infinity means no limit.
 */

import type { RepairMode } from "@quorate/control";
import type { MemberUrl, TlsConfig } from "@quorate/flags";
import type { LogOptions } from "@quorate/telemetry";
import type { LimitsConfig } from "../rules/limits-file.ts";
import type { Discovery, RemoteCluster } from "../start/discovery/discovery.ts";
import type { AuditConfig } from "./audit.ts";
import type { AuthConfig } from "./auth.ts";
import type { FeatureGates } from "./feature-gates.ts";
import type { FlagFields } from "./flag-fields.ts";
import type { TracingConfig } from "./tracing.ts";

export type AutoCompaction =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly retentionMs: number }
  | { readonly mode: "revision"; readonly retentionRevisions: number };

/** The cluster that a member without data joins. */
export type JoinConfig = RemoteCluster & {
  readonly replaces: boolean;
  /** Whether the member joins as a read replica. */
  readonly isReplica?: boolean;
  /**
   * Another member's unfinished --join may have left a learner in the cluster. This member removes that learner once
   * the learner has been down for this long.
   */
  readonly learnerTimeoutMs: number;
  /**
   * The value of --rejoin-token. A removed member joins again if the token has changed since the member last had a
   * leader.
   */
  readonly rejoinToken?: string;
};

/** The backup that the initial members restore if all of them are empty. */
export type RestoreConfig = {
  /** A folder, or s3://BUCKET/PREFIX. */
  readonly location: string;
  /** The file with the `age` private key that decrypts the backup. */
  readonly identityFile: string | undefined;
  /** If the location has no backup, the members wait instead of starting an empty cluster. */
  readonly isRequired?: boolean;
  /** Selects which cluster's backups to restore, if two clusters have written to the same location. */
  readonly history?: string;
};

/** The configuration has a field for each row of flags-member.ts. `Derived` adds to those fields or overrides them. */
export type Config = Omit<FlagFields, keyof Derived> & Derived;

type Derived = {
  /** Undefined if the WAL is inside the data directory. */
  readonly walDir: string | undefined;
  /**
   * How long the backend may wait to commit while it has few changes. If undefined, `backendBatchIntervalMs` applies.
   */
  readonly backendDeferMs: number | undefined;
  readonly featureGates: FeatureGates;
  /** The peer URLs by member name. The map may be empty, because a member that has started before does not need it. */
  readonly initialCluster: ReadonlyMap<string, readonly MemberUrl[]>;
  /** Replaces `initialCluster` as the source of a new cluster's members. */
  readonly discovery?: Discovery;
  readonly join?: JoinConfig;
  readonly restore?: RestoreConfig;
  readonly autoCompaction: AutoCompaction;
  /** The TLS settings of the client and metrics listeners that have https URLs. */
  readonly clientTls: TlsConfig | undefined;
  readonly peerTls: TlsConfig | undefined;
  readonly peerSkipClientSanVerification: boolean;
  readonly auth: AuthConfig;
  readonly metrics: "basic" | "extensive";
  /** Undefined: nothing is traced. */
  readonly tracing?: TracingConfig;
  readonly log: LogOptions;
  /** Absent without --audit-log. */
  readonly audit?: AuditConfig;
  /** "full" if InitialCorruptCheck was set explicitly: the start then waits for the check however long it takes. */
  readonly initialCorruptCheck: "off" | "quick" | "full";
  readonly autoRepair: RepairMode;
  /** Undefined without --limits. */
  readonly limits: LimitsConfig | undefined;
  /** Whether --initial-advertise-peer-urls was set explicitly. */
  readonly hasGivenPeerUrls: boolean;
  /** The etcd version (N.N.N) that this member reports. If undefined, it reports the cluster version. */
  readonly advertiseVersion: string | undefined;
};
