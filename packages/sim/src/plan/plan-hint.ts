/** Constraints on a drawn plan: kinds of faults, scenarios, sizes and single options. */
import type { DiskOptions, FaultKind, MemberSettings, NetworkOptions, WorkloadOptions } from "./plan.ts";

/** What a plan must have regardless of its seed, to aim at one bug. Everything else is drawn as usual. */
export type PlanHint = {
  /** Kinds of faults that are always enabled, and frequent. Of the lasting ones: one cut and one slowdown. */
  readonly favour?: readonly FaultKind[];
  /** Disables all other kinds, and all scenarios except those in `scenarios`. */
  readonly only?: readonly FaultKind[];
  /** Scenarios that are part of every plan. */
  readonly scenarios?: readonly ScenarioName[];
  /** Every plan has drawn limits. It changes no other draw. */
  readonly limits?: boolean;
  /** Every plan has read replicas, and further faults that hit them. It changes no other draw. */
  readonly replicas?: boolean;
  /** Whether the plan has slow links. Without any hint, half of the seeds do. */
  readonly slow?: boolean;
  /** Whether the diagnosis is checked. Without a hint that aims at something else, it is. */
  readonly diagnosis?: boolean;
  /** Whether a short stall is checked. Without any hint, it is in a fifth of the seeds. */
  readonly shortStall?: boolean;
  readonly voters?: number;
  readonly spares?: number;
  readonly durationMs?: number;
  readonly network?: Partial<NetworkOptions>;
  readonly disk?: Partial<DiskOptions>;
  /** Clock rates and versions are truncated, or padded with their last value, to the number of slots. */
  readonly member?: Partial<MemberSettings>;
  readonly workload?: Partial<WorkloadOptions>;
};

/** Combinations of faults. Each is drawn as a whole. */
export const SCENARIOS = [
  "blackhole",
  "swizzle",
  "rollingRestart",
  "rollingUpgrade",
  "crashStorm",
  "pauseLeader",
  "crashLoop",
  "flappingLeader",
  "briefLeader",
  "replaceMember",
  "growAndShrink",
] as const;
export type ScenarioName = (typeof SCENARIOS)[number];
