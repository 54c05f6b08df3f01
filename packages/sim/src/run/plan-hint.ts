/** What may be asked of a drawn plan: kinds of faults, scenarios, sizes and single options. */
import type { DiskOptions, FaultKind, MemberSettings, NetworkOptions, WorkloadOptions } from "./plan.ts";

/** What a plan must have, whatever the seed says: for those who look for one bug. What is left out is drawn as ever. */
export type PlanHint = {
  /** Kinds of faults that are on in every plan, and come often. Of lasting ones: one cut and one slowdown. */
  readonly favour?: readonly FaultKind[];
  /** No other kinds, and no scenarios but those that are asked for. */
  readonly only?: readonly FaultKind[];
  /** Scenarios that are part of every plan. */
  readonly scenarios?: readonly ScenarioName[];
  /** Every plan has drawn limits. It changes no other draw. */
  readonly limits?: boolean;
  readonly voters?: number;
  readonly spares?: number;
  readonly durationMs?: number;
  readonly network?: Partial<NetworkOptions>;
  readonly disk?: Partial<DiskOptions>;
  /** Clock rates and versions are cut, or filled with their last value, to the number of slots. */
  readonly member?: Partial<MemberSettings>;
  readonly workload?: Partial<WorkloadOptions>;
};

/** Faults that belong together; each is drawn as a whole. */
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
