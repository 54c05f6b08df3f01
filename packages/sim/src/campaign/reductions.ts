/**
 * Reductions for shrinking. Each maps a plan to smaller candidates, the most aggressive first, without knowing why the
 * plan fails.
 */
import type { Violation } from "../history/history.ts";
import type {
  Fault,
  MemberSettings,
  NetworkOptions,
  Plan,
  SimOptions,
  Slot,
  Target,
  WorkloadOptions,
} from "../plan/plan.ts";

/** Returns candidates to replace a failing plan. Invariant: no candidate equals the plan. */
export type Reduction = (plan: Plan, violation: Violation) => readonly Plan[];

/** In the order in which they are tried: what makes runs shorter comes first. */
export const REDUCTIONS: readonly Reduction[] = [
  shorter,
  fewerSlots,
  fewerOperations,
  fewerClients,
  calmerNetwork,
  plainerMembers,
  shorterFaults,
];

function withOptions(plan: Plan, options: Partial<SimOptions>): Plan {
  return { ...plan, options: { ...plan.options, ...options } };
}

function withWorkload(plan: Plan, workload: Partial<WorkloadOptions>): Plan {
  return withOptions(plan, { workload: { ...plan.options.workload, ...workload } });
}

/** Smaller integers: `least`, the midpoint, and a quarter of the way down. */
function lower(value: number, least: number): number[] {
  const halves = [least, Math.floor((value + least) / 2), Math.floor((3 * value + least) / 4)];
  return [...new Set(halves)].filter((each) => each < value);
}

/** Ends the fault phase at the violation, or earlier, and drops the later faults. */
function shorter(plan: Plan, { at }: Violation): Plan[] {
  const { durationMs } = plan.options;
  const shown = at === undefined ? [] : [Math.ceil(at.ms) + 1];
  const ends = [...shown, ...lower(durationMs, 1000)].filter((end) => end > 0 && end < durationMs);
  return ends.map((end) => {
    const faults = plan.faults.filter(({ atMs }) => atMs < end);
    return { ...withOptions(plan, { durationMs: end }), faults };
  });
}

function fewerOperations(plan: Plan): Plan[] {
  const { clients, rate, maxOperations } = plan.options.workload;
  const drawn = Math.ceil((2 * rate * plan.options.durationMs) / 1000 / clients);
  return lower(Math.min(maxOperations, drawn), 0).map((most) => withWorkload(plan, { maxOperations: most }));
}

function fewerClients(plan: Plan): Plan[] {
  const { clients, watchers, keys } = plan.options.workload;
  return [
    ...lower(clients, 1).map((fewer) => withWorkload(plan, { clients: fewer })),
    ...lower(watchers, 0).map((fewer) => withWorkload(plan, { watchers: fewer })),
    ...lower(keys, 1).map((fewer) => withWorkload(plan, { keys: fewer })),
    ...(["users", "lockers", "candidates"] as const).flatMap((kind) =>
      lower(plan.options.workload[kind] ?? 0, 0).map((fewer) => withWorkload(plan, { [kind]: fewer })),
    ),
  ];
}

/** Removes a replica, or the last spare or the last voter with the faults that name it. */
function fewerSlots(plan: Plan): Plan[] {
  const { voters, spares, replicas = 0 } = plan.options;
  const plans: Plan[] = [];
  if (replicas > 0) plans.push(withOptions(plan, { replicas: replicas - 1 }));
  if (spares > 0) plans.push(withoutSlot(plan, voters + spares - 1));
  // With fewer than three voters a cut link leaves no quorum.
  if (voters > (plan.options.isSteady === true ? 3 : 1)) plans.push(withoutSlot(plan, voters - 1));
  return plans;
}

function withoutSlot(plan: Plan, gone: Slot): Plan {
  const { voters, spares, member } = plan.options;
  const rest = <T>(list: readonly T[]): T[] => list.filter((_, slot) => slot !== gone);
  const options = {
    voters: gone < voters ? voters - 1 : voters,
    spares: gone < voters ? spares : spares - 1,
    member: {
      ...member,
      ...(member.priorities && { priorities: rest(member.priorities) }),
      clockRates: rest(member.clockRates),
      versions: rest(member.versions),
    },
  };
  const faults = plan.faults.flatMap((fault) => faultWithoutSlot(fault, gone, voters + spares) ?? []);
  return { ...withOptions(plan, options), faults };
}

/** Adapts a fault to a cluster without this slot. Returns undefined if the fault no longer applies. */
function faultWithoutSlot(fault: Fault, gone: Slot, slots: number): Fault | undefined {
  const moved = (slot: Slot): Slot => (slot > gone ? slot - 1 : slot);
  if (fault.kind === "partition") {
    const side = fault.side.filter((slot) => slot !== gone).map(moved);
    return side.length === 0 || side.length === slots - 1 ? undefined : { ...fault, side };
  }
  if (fault.kind === "clog" || fault.kind === "reset") {
    if (fault.from === gone || fault.to === gone) return undefined;
    return { ...fault, from: moved(fault.from), to: moved(fault.to) };
  }
  if (!("target" in fault) || fault.target.who !== "slot") return fault;
  const nth = fault.target.nth % slots;
  return nth === gone ? undefined : withTarget(fault, { who: "slot", nth: moved(nth) });
}

function withTarget<F extends Fault & { readonly target: Target }>(fault: F, target: Target): F {
  return { ...fault, target };
}

const CALM: readonly Partial<NetworkOptions>[] = [
  { loss: 0, duplicate: 0, replay: 0, level: "messages" },
  { replay: 0 },
  { duplicate: 0 },
  { loss: 0 },
  { level: "messages" },
];

function calmerNetwork(plan: Plan): Plan[] {
  const { network } = plan.options;
  return changed(network, CALM).map((calmer) => withOptions(plan, { network: { ...network, ...calmer } }));
}

/** Resets one setting at a time: exact clocks, a single version, optional features off. */
function plainerMembers(plan: Plan): Plan[] {
  const { member } = plan.options;
  const newest = [...member.versions].sort().at(-1) ?? "";
  const plain: readonly Partial<MemberSettings>[] = [
    { clockRates: member.clockRates.map(() => 1) },
    { versions: member.versions.map(() => newest) },
    { checkpointIntervalMs: undefined },
    { autoCompactionMs: undefined },
    { quotaBytes: undefined },
    { snapshotBytes: undefined },
    { residentLogBytes: undefined },
    { backendDeferMs: undefined },
    { memoryBytes: undefined },
    { sliceUnits: undefined },
    { corruptCheckMs: undefined },
    { keepsHistory: undefined },
    { autoRepair: undefined },
    { guardsDisk: undefined },
    { priorities: undefined },
    { limits: undefined },
  ];
  return changed(member, plain).map((plainer) => withOptions(plan, { member: { ...member, ...plainer } }));
}

/** Drops the changes that would have no effect. */
function changed<T extends object>(now: T, changes: readonly Partial<T>[]): Partial<T>[] {
  return changes.filter((change) => JSON.stringify({ ...now, ...change }) !== JSON.stringify(now));
}

/** Halves durations, and makes one-way cuts symmetric, which is easier to understand. */
function shorterFaults(plan: Plan): Plan[] {
  return plan.faults.flatMap((fault, i) =>
    simplerFaults(fault).map((simpler) => ({ ...plan, faults: plan.faults.with(i, simpler) })),
  );
}

const SHORT_MS = 100;

function simplerFaults(fault: Fault): Fault[] {
  const faults: Fault[] = [];
  if ("oneWay" in fault && fault.oneWay) faults.push({ ...fault, oneWay: false });
  if ("ms" in fault && fault.ms >= 2 * SHORT_MS) faults.push({ ...fault, ms: Math.floor(fault.ms / 2) });
  if ("downMs" in fault && fault.downMs >= 2 * SHORT_MS)
    faults.push({ ...fault, downMs: Math.floor(fault.downMs / 2) });
  return faults;
}
