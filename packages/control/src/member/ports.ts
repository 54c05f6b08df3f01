/** What the server and the simulator each give a `ControlledMember`: their settings, and their I/O. */
import type { EtcdServer, Services, ServingState } from "@quorate/api";
import type { Random } from "@quorate/base";
import type { CorruptionCheckerOptions } from "../corruption/checker.ts";
import type { DiskGuardDeps } from "../disk/guard.ts";
import type { HistoryKeeperDeps } from "../history/keeper.ts";
import type { BackendPort, Log, MemoryPort, PeerGet } from "../ports.ts";
import type { ProgressDeps } from "../progress/ports.ts";
import type { RepairMonitorDeps } from "../repair/monitor.ts";
import type { RepairMode } from "../repair/record.ts";
import type { ServingOptions } from "../serving/policy.ts";
import type { ResourcePolicyOptions } from "./resource-policies.ts";

export type OptionalPolicy = "resources" | "disk" | "history" | "leadership" | "noSpace" | "corruption";

export type ControlOptions = Pick<EtcdServer, "clusterId" | "version" | "limits"> &
  ServingOptions &
  ResourcePolicyOptions & {
    /** This start creates a cluster of one member. */
    readonly foundsAlone: boolean;
    /** The flag --initial-election-tick-advance. */
    readonly advancesTicks: boolean;
    /** The quota for the warning that old revisions fill the database. Undefined if auto-compaction is on. */
    readonly retentionQuotaBytes: number | undefined;
    readonly leadership: { readonly transfers: boolean; readonly priority: number };
    readonly noSpace: { readonly disarms: boolean; readonly settleMs?: number };
    readonly corruption: Omit<CorruptionCheckerOptions, "repair">;
    readonly repair: RepairMode;
    /** A server runs every policy. The simulator turns some off, to model etcd and earlier releases. */
    readonly off?: { readonly [P in OptionalPolicy]?: boolean };
  };

/** The I/O that the policies use. None of these functions is called before `startPolicies`. */
export type ControlPorts = Pick<EtcdServer, "timers" | "signedTokens"> & {
  readonly logger: Log;
  readonly random: Random;
  readonly get: PeerGet;
  readonly linkTo: ProgressDeps["linkTo"];
  /** Calls back when the first peer is connected. */
  readonly whenConnected: (done: () => void) => void;
  /** When a peer last forwarded a proposal to this member. */
  readonly lastForwardedMs: () => number;
  readonly services: () => Pick<Services, "afterStep" | "servingChanged" | "pollLeader" | "stop">;
  readonly memory: MemoryPort;
  readonly backend: Pick<BackendPort, "size" | "defragment"> & { readonly isDefragmenting: () => boolean };
  readonly disk: Pick<
    DiskGuardDeps,
    "dirs" | "lowBytes" | "freeBytes" | "requestVersion" | "suspendClients" | "resumeClients" | "onState"
  >;
  readonly history: Omit<HistoryKeeperDeps, "server" | "get" | "timers" | "logger">;
  /** Opens or closes the client ports. */
  readonly onServingChanged: (state: ServingState) => void;
  readonly onRepair: RepairMonitorDeps["begin"];
  /** This hook and `observeHandOver` tell the simulator's checkers that a leadership transfer begins. */
  readonly onPolicyTransfer?: (target: bigint) => void;
  readonly observeHandOver?: () => HandOverObserver;
};

export type HandOverObserver = { readonly trying: (target: bigint) => void; readonly ended: () => void };
