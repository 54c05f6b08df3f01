/**
 * Says which warnings belong together, and which of them a healthy cluster logs too. No warning needs to be registered:
 * one that this file does not mention is grouped by its text, and is shown when it recurs.
 */
import type { LogFields } from "./logger.ts";

/**
 * `kind` is fixed by the code that logs the warning. `cause` tells apart the warnings of a kind, and may come from
 * outside. Among the causes of a kind, those of a lower `rank` are listed first.
 */
export type WarningClass = { readonly kind: string; readonly cause: string; readonly rank: number };

const MAX_EXAMINED = 200;
/** Matches the parts that differ between repeats: quotations, lists, numbers and IDs. */
const VARIABLE = /"[^"]*"|\[[^\]]*\]|\b(?:[a-f]*\d[\da-f]*|[a-f]{12,16}\b)/g;
const MEMBER_ID = /\b[\da-f]{12,16}\b/;
/** The fields that say whom or what a warning concerns. A stranger cannot invent their values. */
const SUBJECTS = ["peer-url", "remote-peer-id", "user", "rule", "response type"];

/**
 * Anybody can make a handshake fail in dozens of ways. So rejected connections have only these causes, and one for all
 * the rest. That is fewer than a kind can keep, so a scanner evicts none. The first match wins.
 */
const REJECTIONS = [
  /x509: certificate has expired/,
  /^(?!remote error).*revoked/,
  /^too many .*connections/,
  /unknown authority/,
  /key usage/,
  /does not match/,
  /^remote error.*(?:certificate|unknown ca)/,
  /didn't provide a certificate/,
  /hung up/,
  /certificate/,
  /TLS handshake/,
];

/** The restart of one member causes these warnings, there or at the others. They match the kind and cause. */
const OF_RESTART = [
  /^cannot reach peer|^rejected connection on peer|^(?:sending|receiving) a snapshot/,
  // A member that stops closes its connections. A link that fails is silent instead.
  /^peer \S+ became inactive(?!.*(?:for too long|in time|ETIMEDOUT|UNREACH))/,
  /^peer \S+ rejects this member/,
  /^serving \/health false|^Health check error/,
  /^request stats|^waiting for ReadIndex|^leader failed to send out heartbeat/,
];

/** These match the kind and cause of the warnings that are no sign of trouble, however often they recur. */
const ROUTINE = [
  // A command that dials several members exits as soon as one has responded.
  /^rejected connection.*hung up/,
  // These calls wait for other clients, or work through all data.
  /^request stats.*\/(?:Lock|Campaign|Compact|Defragment|Hash|HashKV|MoveLeader)\b/,
  /defrag is active|^alarm disarmed/,
  // This one repeats "cannot reach peer".
  /^prober detected/,
];

/** @param line the message, which the caller has truncated. */
export function classify(line: string, fields: LogFields): WarningClass {
  // A logger without fields puts the cause after a colon.
  const [head = "", ...rest] = line.split(": ");
  const kind = head.replace(VARIABLE, "*");
  const given = fields["error"] ?? fields["reason"] ?? fields["cause"];
  const error = given instanceof Error ? given.message : typeof given === "string" ? given : rest.join(": ");
  if (kind.startsWith("rejected connection")) {
    const rank = REJECTIONS.findIndex((pattern) => pattern.test(error));
    return { kind, cause: REJECTIONS[rank]?.source ?? "", rank: rank < 0 ? REJECTIONS.length : rank };
  }
  const subjects = SUBJECTS.map((name) => fields[name]).filter((value) => typeof value === "string");
  const peer = MEMBER_ID.exec(head)?.[0] ?? "";
  return { kind, cause: `${peer} ${subjects.join()} ${error.slice(0, MAX_EXAMINED).replace(VARIABLE, "*")}`, rank: 0 };
}

export function isOfRestart(kind: string, cause: string): boolean {
  return OF_RESTART.some((pattern) => pattern.test(`${kind} ${cause}`));
}

export function isRoutine(kind: string, cause: string): boolean {
  return ROUTINE.some((pattern) => pattern.test(`${kind} ${cause}`));
}
