/** Checks a member's machine: its speed, its repairs, its memory, its files, its disk space and its audit log. */
import { leaseAdvice } from "./data.ts";
import { labelOf, type Observations, type ObservedMember } from "./observations.ts";
import type { Problem } from "./problem.ts";

/** With this many repairs in a day, the hardware is the likely cause. */
const SUSPECT_DISK_REPAIRS = 3;
const CHECK_CPU = "Check its CPU limit, other load on its machine, and whether it is swapping";
const SLOW_CAUSES: ReadonlyMap<string, readonly [what: string, verb: string, advice: string]> = new Map([
  ["disk", ["its disk", "takes", "Check its disk for errors, throttling and other load, or move it to a faster one"]],
  ["event_loop", ["its event loop", "is delayed by", CHECK_CPU]],
  ["apply", ["applying entries", "takes", `${CHECK_CPU}. Its log names slow requests`]],
]);

export function checkSlowness(member: ObservedMember): Problem[] {
  const { slowness, isLeader, isDiskLow, isAway, health } = member.state ?? {};
  if (slowness === undefined) return [];
  const { cause, ownMs, peersMs } = slowness;
  // A write that waits for free space looks like a slow disk. `checkDisk` reports the real cause.
  if (cause === "disk" && isDiskLow === true && (isAway === true || health?.disk === "full")) return [];
  // A later release may have further causes.
  const [what, verb, text] = SLOW_CAUSES.get(cause) ?? [cause, "takes", "Check its disk and CPU"];
  const times =
    ownMs === undefined || peersMs === undefined
      ? "is much slower than at its peers"
      : `${verb} ${Math.round(ownMs)} ms, against ${Math.round(peersMs)} ms at its peers`;
  const summary = `${labelOf(member)} is slow: ${what} ${times}`;
  const move = { text: "It is the leader, so it can delay all requests. If it stays the leader, move the leadership" };
  return [{ code: "MemberSlow", severity: "warning", summary, advice: [{ text }, ...(isLeader ? [move] : [])] }];
}

export function checkRepair(member: ObservedMember): Problem[] {
  const { isInProgress = false, recent = 0 } = member.state?.repair ?? {};
  const label = labelOf(member);
  const problems: Problem[] = [];
  if (isInProgress) {
    const advice = [{ text: "Keep the other members running. It returns by itself; its log shows what it waits for" }];
    problems.push({ code: "Repairing", severity: "error", summary: `${label} is repairing its data`, advice });
  }
  if (recent === 0) return problems;
  const summary = `${label} has repaired its data ${recent === 1 ? "once" : `${recent} times`} in 24 hours`;
  const [severity, text] =
    recent < SUSPECT_DISK_REPAIRS
      ? (["warning", "Its log names the cause. Check the kernel's log for disk errors"] as const)
      : (["error", "Its disk or memory is probably failing: move the member to other hardware"] as const);
  return [...problems, { code: "Repaired", severity, summary, advice: [{ text }] }];
}

export function checkMemory(member: ObservedMember): Problem[] {
  const { memory = "ok" } = member.state ?? {};
  if (memory === "ok") return [];
  const text = "Delete keys and compact, revoke leases, or restart the member with more memory";
  const advice = [...leaseAdvice([member.state!]), { text }];
  const [severity, what] = memory === "high" ? (["warning", "is near"] as const) : (["error", "has reached"] as const);
  return [{ code: "Memory", severity, summary: `${labelOf(member)} ${what} its memory limit`, advice }];
}

export function checkOpenFiles(member: ObservedMember): Problem[] {
  if (member.state?.health?.isOutOfFiles !== true) return [];
  const summary = `${labelOf(member)} has reached its limit of open files, and turns new clients away`;
  const advice = [
    { text: "Look for a client that leaks connections, with `ss -tn` on the member's machine, and stop that client" },
    { text: "If all connections are needed, restart the member with a higher limit (LimitNOFILE or ulimit -n)" },
  ];
  return [{ code: "OpenFiles", severity: "error", summary, advice }];
}

export function checkDisk(member: ObservedMember, { members, hasMemberList }: Observations): Problem[] {
  if (member.state?.isDiskLow !== true) return [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const withSpace = voters.filter(({ state }) => state && !state.isDiskLow);
  const acceptsWrites = !hasMemberList || member.isReplica === true || 2 * withSpace.length > voters.length;
  const { isAway = false, health } = member.state;
  const isServing = acceptsWrites && !isAway && health?.disk !== "full";
  const effect = isAway ? ", and serves no clients until it has more" : ", and writes that add data fail";
  const summary = `${labelOf(member)} is low on disk space${isServing ? "" : effect}`;
  const advice = [{ text: "Delete other files or enlarge the volume, but keep all files of the data directory" }];
  if (!isServing) advice.push({ text: "It then continues by itself, without a restart" });
  return [{ code: "DiskSpace", severity: isServing ? "warning" : "error", summary, advice }];
}

export function checkAuditLog(member: ObservedMember): Problem[] {
  const { auditLog, health } = member.state ?? {};
  if (auditLog === undefined) return [];
  const isRefusing = auditLog === "refusing";
  const code = health?.auditError ?? "";
  const fix = ["EPERM", "EACCES", "EROFS"].includes(code)
    ? "It is not allowed to write to its --audit-log. Check the file's owner, mode and attributes, and the mount"
    : "Free space on the disk of its --audit-log, or start the reader of that pipe. Its log names the cause";
  const summary = `${labelOf(member)} cannot write its audit log, and ${isRefusing ? "refuses changes" : "may lose records"}${code && `: ${code}`}`;
  const advice = [
    { text: fix },
    { text: "It then continues by itself. A restart would lose the records that it has queued" },
  ];
  return [{ code: "AuditLog", severity: isRefusing ? "error" : "warning", summary, advice }];
}
