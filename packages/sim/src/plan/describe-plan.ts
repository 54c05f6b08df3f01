/** Describes a plan for the header of a run. The text is for people; only the JSON of a plan can be replayed. */
import { describeFault } from "./faults.ts";
import type { Fault, FaultKind, Plan, SimOptions } from "./plan.ts";

/** One line for each group of options, and one for each fault. */
export function describePlan(plan: Plan): string[] {
  return [...describeOptions(plan), ...plan.faults.map((fault) => `  ${seconds(fault.atMs)}  ${describeFault(fault)}`)];
}

/** Like `describePlan`, but only counts the faults by kind. */
export function describeOptions({ seed, options, faults }: Plan): string[] {
  const { workload, network, disk } = options;
  const perClient = workload.maxOperations === Infinity ? "" : `, no more than ${workload.maxOperations} each`;
  return [
    `seed ${seed}`,
    row("cluster", `${counted(options.voters, "voter")}, ${counted(options.spares, "spare")}`),
    ...(options.replicas === undefined ? [] : [row("replicas", String(options.replicas))]),
    row("faults for", `${options.durationMs / 1000} s${options.isSteady === true ? ", with checks of progress" : ""}`),
    ...describeMember(options),
    row(
      "network",
      `delay ${network.minDelayMs} ms + ${network.meanDelayMs} ms on average, loss ${percent(network.loss)}, ` +
        `duplicates ${percent(network.duplicate)}, replays ${percent(network.replay)}, as ${network.level}`,
    ),
    ...describeSlowLinks(options),
    row(
      "disk",
      `sync ${disk.meanSyncMs} ms on average, ${disk.maxSyncMs} ms at most, segments of ${kib(disk.segmentBytes)}`,
    ),
    row(
      "workload",
      `${workload.profile}, ${counted(workload.clients, "client")}, ${workload.rate} operations/s${perClient}, ` +
        `${counted(workload.keys, "key")}, ${counted(workload.watchers, "watcher")}, timeout ${workload.timeoutMs} ms`,
    ),
    ...describeServices(options),
    row("faults", describeKinds(faults)),
  ];
}

function describeMember({ member }: SimOptions): string[] {
  const rates = member.clockRates.map((rate, slot) => (rate === 1 ? "" : `m${slot + 1} ${percent(rate - 1, true)}`));
  const drift = rates.filter((text) => text !== "").join(", ");
  const limits = [
    member.sliceUnits === undefined ? "" : `slices of ${counted(member.sliceUnits, "unit")}`,
    member.checkpointIntervalMs === undefined ? "" : `lease checkpoints every ${member.checkpointIntervalMs} ms`,
    member.autoCompactionMs === undefined ? "" : `compaction every ${member.autoCompactionMs} ms`,
    member.memoryBytes === undefined ? "" : `memory ${kib(member.memoryBytes)}, automatic defragmentation`,
    member.snapshotBytes === undefined ? "" : `a snapshot after ${counted(member.snapshotBytes, "byte")}`,
    member.residentLogBytes === undefined ? "" : `${counted(member.residentLogBytes, "byte")} of the log in memory`,
    member.backendDeferMs === undefined ? "" : `small commits wait ${member.backendDeferMs} ms`,
    member.corruptCheckMs === undefined ? "" : `corruption checks every ${member.corruptCheckMs} ms`,
    member.priorities === undefined ? "" : `leader priorities ${member.priorities.join(" ")}`,
    member.limits === undefined ? "" : `limits of ${member.limits.callsPerSecond} calls a second and a quota`,
    member.keepsHistory === true ? "history IDs" : "",
    member.autoRepair === true ? "automatic repair" : "",
    member.guardsDisk === true ? "full-disk policy" : "",
    member.quotaBytes === undefined ? "" : `quota ${kib(member.quotaBytes)}`,
  ].filter((text) => text !== "");
  return [
    row(
      "raft",
      `tick ${member.tickMs} ms, election ${member.tickMs * member.electionTicks} ms, pre-vote ${member.preVote ? "on" : "off"}`,
    ),
    row("snapshots", `every ${member.snapshotCount} entries, ${member.catchUpEntries} kept before`),
    row(
      "backend",
      `commit after ${member.backendBatchMs} ms or ${counted(member.backendBatchLimit, "change")}, ` +
        `compaction by ${counted(member.compactionBatchRows, "row")}`,
    ),
    ...(limits.length === 0 ? [] : [row("besides", limits.join(", "))]),
    row("clocks", drift === "" ? "exact" : drift),
    row("versions", describeVersions(member.versions)),
  ];
}

function describeSlowLinks({ network: { slow } }: SimOptions): string[] {
  if (slow === undefined) return [];
  const distant = `one ${slow.distantDelayMs} ms away at ${slow.distantBytesPerSecond} B/s, with values of ${slow.valueBytes} B`;
  return [row("slow links", `peers ${slow.peerBytesPerSecond} B/s, clients ${slow.clientDelayMs} ms away, ${distant}`)];
}

function describeServices({ workload, member }: SimOptions): string[] {
  const { users = 0, lockers = 0, candidates = 0 } = workload;
  const clients = [
    users === 0 ? "" : `${counted(users, "user")} with ${member.tokens ?? "simple"} tokens`,
    lockers === 0 ? "" : counted(lockers, "lock client"),
    candidates === 0 ? "" : counted(candidates, "candidate"),
  ].filter((text) => text !== "");
  return clients.length === 0 ? [] : [row("services", clients.join(", "))];
}

function describeVersions(versions: readonly string[]): string {
  if (new Set(versions).size === 1) return versions[0] ?? "";
  return versions.map((version, slot) => `m${slot + 1} ${version}`).join(", ");
}

function describeKinds(faults: readonly Fault[]): string {
  const counts = new Map<FaultKind, number>();
  for (const { kind } of faults) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  if (counts.size === 0) return "none";
  return [...counts].map(([kind, count]) => `${kind} ${count}`).join(", ");
}

function row(name: string, text: string): string {
  return `  ${name.padEnd(10)} ${text}`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`.padStart(10);
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function kib(bytes: number): string {
  return `${bytes / 1024} KiB`;
}

function percent(share: number, isSigned = false): string {
  const text = Number((share * 100).toFixed(3));
  return `${isSigned && text > 0 ? "+" : ""}${text}%`;
}
