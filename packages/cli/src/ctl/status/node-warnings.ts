/** Fetches and prints the members' recent warnings for `status`. A failure here never changes its exit code. */
import { idToHex, messageOf } from "@quorate/base";
import {
  briefWarnings,
  describeHeaviest,
  describeUnseenWarnings,
  describeWarning,
  type ObservedMember,
} from "@quorate/diagnosis";
import { printable } from "@quorate/flags";
import { type LoadMember, type MemberWarnings, type RecentWarning, WarningsService } from "@quorate/proto";
import { formatAge } from "../../restore-from/age.ts";
import { hasCode } from "../failure.ts";
import type { Output } from "../output.ts";
import { identify, isRefusal, type Probe } from "./node-probe.ts";

type Seen = Omit<MemberWarnings, "name">;

/** etcd's message for a slow request. It says neither that the request was slow nor who sent it. */
const SLOW_REQUEST = "request stats";
const SEE_TOP = `"${SLOW_REQUEST}" means that a request was slow. \`quorate top\` shows such requests and their clients.`;

/**
 * Asks each running member directly, which also works with a login by certificate. Those that do not respond here, as
 * behind a port mapping, are asked through a member that does. Members that keep no warnings have no entry.
 */
export async function fetchWarnings(
  members: readonly ObservedMember[],
  probes: readonly Probe[],
): Promise<MemberWarnings[]> {
  const running = members.filter(({ state }) => state !== undefined);
  const direct = running.flatMap(({ id }) => probes.find((one) => one.servesGrpc && identify(one)?.id === id) ?? []);
  const results = await Promise.all(direct.map((one) => ask(one, false)));
  const relay = direct.find((_, i) => results[i]![0]?.error === "");
  const seen = results.flat();
  // Behind a load balancer, another member than the intended one may have responded.
  const isComplete = direct.length === running.length && new Set(seen.map(({ ID }) => ID)).size === seen.length;
  if (relay !== undefined && !isComplete) {
    const relayed = await ask(relay, true);
    seen.push(...relayed.filter(({ warnings, error }) => warnings.length > 0 || error !== ""));
  }
  return running.flatMap(({ id, name }) => {
    const own = seen.find(({ ID }) => ID === id);
    return own === undefined ? [] : [{ ...own, name: name || idToHex(own.ID) }];
  });
}

async function ask(one: Probe, cluster: boolean): Promise<Seen[]> {
  const failed = (error: unknown): Seen[] => {
    const reason = isRefusal(error) ? "they need the role root" : messageOf(error);
    return [{ ID: identify(one)!.id, warnings: [], error: reason }];
  };
  // Do not wait a second time for a member that has not responded, as when its login needs a leader.
  if (one.status === undefined && !isRefusal(one.error)) return one.reported === undefined ? [] : failed(one.error);
  const { client, down } = one.connection;
  try {
    return (await client.call(WarningsService.report, { cluster }, { signal: down })).members;
  } catch (error) {
    return hasCode(error, "Unimplemented") ? [] : failed(error);
  }
}

export function hasSlowRequests(members: readonly MemberWarnings[]): boolean {
  return members.some(({ warnings }) => warnings.some(({ kind, isRecurring }) => isRecurring && kind === SLOW_REQUEST));
}

/** Control characters are escaped even in a pipe, so that a stranger's text cannot forge a line. */
export function printWarnings(
  out: Output,
  members: readonly MemberWarnings[],
  loads: readonly LoadMember[],
  showsAll: boolean,
): void {
  const lists = members.map(({ name, warnings }) => ({
    name,
    ...(showsAll ? { shown: warnings, omitted: 0 } : briefWarnings(warnings)),
  }));
  const lines = lists.flatMap(({ name, shown, omitted }) => {
    const more = omitted === 0 ? [] : [`  and ${omitted} more, which --all-warnings shows`];
    return shown.length === 0 ? [] : ["", `Recent warnings of ${name}:`, ...shown.map(lineOf), ...more];
  });
  if (lists.some(({ shown }) => shown.some(({ kind }) => kind === SLOW_REQUEST))) lines.push("", SEE_TOP);
  const heaviest = hasSlowRequests(members) ? describeHeaviest(loads) : undefined;
  if (heaviest !== undefined) lines.push(`${heaviest}.`);
  const unseen = describeUnseenWarnings(members);
  for (const line of unseen === undefined ? lines : [...lines, "", unseen]) out.line(printable(line));
}

function lineOf(warning: RecentWarning): string {
  const { count, firstAgeMs, lastAgeMs } = warning;
  const times = count === 1 ? "once," : `${count} times in ${formatAge(0, Math.max(1_000, firstAgeMs))}, last`;
  return `  ${times} ${formatAge(0, lastAgeMs)} ago: ${describeWarning(warning)}`;
}

export function warningsJson(members: readonly MemberWarnings[], nowMs: number, showsAll: boolean): object[] {
  return members.map(({ ID: id, name, warnings, error }) => ({
    ...{ id, name, error: error || undefined },
    warnings: warnings
      .filter(({ isRecurring }) => showsAll || isRecurring)
      .map(({ firstAgeMs, lastAgeMs, ...rest }) => ({
        ...rest,
        firstMs: nowMs - firstAgeMs,
        lastMs: nowMs - lastAgeMs,
      })),
  }));
}
