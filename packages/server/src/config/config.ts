/**
 * A member's validated configuration, with derived values filled in. Fields have etcd's names, times are in
 * milliseconds, sizes are in bytes, and Infinity means no limit.
 */

import type { RepairMode } from "@quorate/control";
import type { MemberUrl, TlsConfig } from "@quorate/flags";
import type { LogOptions } from "@quorate/telemetry";
import type { AuditConfig } from "../audit/audit-config.ts";
import type { Discovery, RemoteCluster } from "../discovery/discovery.ts";
import type { LimitsConfig } from "../limits/limits-config.ts";
import type { TracingConfig } from "../tracing/tracing-config.ts";
import type { AuthConfig } from "./auth.ts";
import type { FeatureGates } from "./feature-gates.ts";
import type { FlagFields } from "./flag-fields.ts";

export type AutoCompaction =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly retentionMs: number }
  | { readonly mode: "revision"; readonly retentionRevisions: number };

/** The cluster that a member without data joins. */
export type JoinConfig = RemoteCluster & {
  readonly replaces: boolean;
  /** Whether it joins as a read replica. */
  readonly isReplica?: boolean;
  /** The learner of another join is removed once it has been dead for this long. */
  readonly learnerTimeoutMs: number;
  /** Whether it bootstraps `initialCluster` instead, if none of those members has data. */
  readonly mayBootstrap: boolean;
  /** A removed member joins again if it has not had a leader with this token. */
  readonly rejoinToken?: string;
};

/** The backup that the initial members restore if all of them are empty. */
export type RestoreConfig = {
  /** A folder, or s3://BUCKET/PREFIX. */
  readonly location: string;
  /** An age identity. */
  readonly identityFile: string | undefined;
  /** If the location has no backup, the members wait instead of starting an empty cluster. */
  readonly isRequired?: boolean;
  /** Chooses among the histories of a backup that is in doubt. */
  readonly history?: string;
};

/** A field for each row of flags-member.ts, and what is derived from several flags or has a type of its own. */
export type Config = Omit<FlagFields, keyof Derived> & Derived;

type Derived = {
  /** Undefined: inside the data directory. */
  readonly walDir: string | undefined;
  /** How long a small commit may wait instead of `backendBatchIntervalMs`. Undefined if none may. */
  readonly backendDeferMs: number | undefined;
  readonly featureGates: FeatureGates;
  /** By member name. May be empty: a member that has started before does not need it. */
  readonly initialCluster: ReadonlyMap<string, readonly MemberUrl[]>;
  /** Replaces `initialCluster` as the source of a new cluster's members. */
  readonly discovery?: Discovery;
  readonly join?: JoinConfig;
  readonly restore?: RestoreConfig;
  readonly autoCompaction: AutoCompaction;
  /** For the https URLs among the client and metrics listeners. */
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
  /** `initialAdvertisePeerUrls` were set explicitly. */
  readonly hasGivenPeerUrls: boolean;
  /** The etcd version (N.N.N) that this member reports. Undefined: the cluster version. */
  readonly advertiseVersion: string | undefined;
};
