/**
 * Compares each write with the log. An acknowledged write must be there once, unaltered, with the outcome that its
 * client got, and a rejected one must have had no effect (KV1, KV5, KV6, KV8). real-time.ts checks the order.
 */

import { equalBytes } from "@quorate/base";
import { LEARNER_LEASE_SECONDS } from "@quorate/control";
import {
  AlarmAction,
  AlarmType,
  encodeInternalRaftRequest,
  type InternalRaftRequestBody,
  newInternalRaftRequest,
} from "@quorate/proto";
import type { Answer, Call } from "../history/history.ts";
import { queueKeyOf } from "../history/service-call.ts";
import { bodyOf } from "../history/txn-parts.ts";
import { type ModelResult, REFUSALS } from "../model/model-result.ts";
import { shortName } from "./describe.ts";
import { answerDifference, type Difference } from "./difference.ts";
import { type CheckContext, isBefore, type Positions, proposedAs } from "./replay.ts";

const KNOWN_REFUSALS: ReadonlySet<string> = new Set<string>(Object.values(REFUSALS));
/** Errors that only applying an entry can produce, except in a transaction. Alarm errors need no entry. */
const APPLY_ERRORS: ReadonlySet<string> = new Set(
  [...KNOWN_REFUSALS].filter((text) => text !== REFUSALS.noSpace && text !== REFUSALS.corrupt),
);

export class WriteChecker {
  readonly #run: CheckContext;
  /** By offset in the log: the operation that proposed the entry. */
  readonly #owners = new Map<number, number>();
  readonly #ttl = new MinTtl();

  constructor(run: CheckContext) {
    this.#run = run;
  }

  /**
   * Checks a write, and returns the log position at which it was applied or rejected; undefined if it is not in the
   * log.
   */
  check(at: number): Positions | undefined {
    const { history, replay, findings } = this.#run;
    const { log, results } = replay;
    const entries = proposedAs(replay, history.operations[at]!.proposals);
    for (const offset of entries) this.#own(offset, at);
    const done = entries.filter((offset) => results[offset]!.answer.kind !== "refused");
    if (done.length > 1) {
      const where = entries.map((offset) => log[offset]!.index).join(" and ");
      const text = `was sent once, but the log did it more than once, at indexes ${where}.`;
      findings.about(at, "duplicated write", text);
    }
    const offset = done[0] ?? entries[0];
    this.#answer(at, entries, offset);
    if (offset === undefined) return undefined;
    const { index } = log[offset]!;
    return { low: 2 * index, high: 2 * index };
  }

  /** Finds writes in the log that no client requested. Call it after all operations have been checked. */
  checkOwners(): void {
    const { history, replay, findings } = this.#run;
    const ofServices = new Set(history.serviceCalls?.flatMap(({ proposals }) => proposals));
    replay.log.forEach(({ body, requestId, index }, offset) => {
      if (this.#owners.has(offset) || body === undefined || requestId === 0n || !ONLY_CLIENTS.has(body.kind)) return;
      if (body.kind === "leaseGrant" && body.value.TTL === LEARNER_LEASE_SECONDS) return;
      // queue-check.ts checks these.
      if (ofServices.has(requestId) || queueKeyOf(body) !== undefined) return;
      const text = `Log entry ${index} is a ${body.kind} with request id ${requestId}, but no client's operation was proposed under that id.`;
      findings.add("write from nowhere", text);
    });
  }

  #own(offset: number, at: number): void {
    const { history, replay, findings } = this.#run;
    const { call, called } = history.operations[at]!;
    const { index, proposed, body, requestId } = replay.log[offset]!;
    const before = this.#owners.get(offset);
    if (before !== undefined)
      findings.about(at, "shared write", `has the same entry of the log, ${index}, as ${shortName(history, before)}.`);
    this.#owners.set(offset, at);
    if (isBefore(proposed, called))
      findings.about(at, "write before its call", `was in the log at index ${index} before it was called.`);
    if (body === undefined || isSameRequest(call, body)) return;
    const text = `was proposed under request id ${requestId}, but log entry ${index} asks for something else (a ${body.kind}).`;
    findings.about(at, "altered write", text);
  }

  #answer(at: number, entries: readonly number[], offset: number | undefined): void {
    const { history, replay, findings } = this.#run;
    const { call, answer, returned } = history.operations[at]!;
    if (answer === undefined || answer.kind === "unknown" || returned === undefined) return;
    if (answer.kind === "refused") return this.#refused(at, answer.message, entries);
    if (offset === undefined) {
      findings.about(at, "lost write", "was acknowledged, but none of its proposals is in the committed log.");
      return;
    }
    const { index, committed } = replay.log[offset]!;
    if (!isBefore(committed, returned)) {
      const text = `was acknowledged before its log entry ${index} was committed.`;
      findings.about(at, "acknowledged before commit", text);
    }
    const difference = this.#difference(call, answer, replay.results[offset]!);
    if (difference === undefined) return;
    const rule = difference.path.endsWith("header.revision") ? "wrong revision" : "wrong answer";
    const text = `was answered with ${difference.path}, which ${difference.text} by log entry ${index} and what came before it.`;
    findings.about(at, rule, text);
  }

  /** A rejected write must have had no effect. */
  #refused(at: number, message: string, entries: readonly number[]): void {
    const { history, replay, findings } = this.#run;
    const refused = `was refused with "${message}", `;
    for (const offset of entries) {
      const { answer, changed } = replay.results[offset]!;
      const entry = `log entry ${replay.log[offset]!.index}`;
      // As in etcd, a member that is over its own quota applies the entry, but returns NOSPACE to its client.
      if (changed && message !== REFUSALS.noSpace)
        findings.about(at, "refused write took effect", `${refused}but ${entry} did it.`);
      else if (changed && !this.#followsNoSpaceAlarm(at))
        findings.about(at, "wrong refusal", `${refused}but no NOSPACE alarm had been committed.`);
      else if (answer.kind === "refused" && KNOWN_REFUSALS.has(message) && answer.text !== message)
        findings.about(at, "wrong refusal", `${refused}but ${entry} results in "${answer.text}".`);
      else if (answer.kind !== "refused" && APPLY_ERRORS.has(message))
        findings.about(at, "wrong refusal", `${refused}but ${entry} had no reason to.`);
    }
    if (entries.length > 0 || history.operations[at]!.call.kind === "txn" || !APPLY_ERRORS.has(message)) return;
    const text = `${refused}which only applying it can detect, but none of its proposals is in the log.`;
    findings.about(at, "refusal without an entry", text);
  }

  #followsNoSpaceAlarm(at: number): boolean {
    const { history, replay } = this.#run;
    const { returned } = history.operations[at]!;
    return replay.log.some(({ body, committed }) => {
      if (body?.kind !== "alarm" || returned === undefined || !isBefore(committed, returned)) return false;
      return body.value.action === AlarmAction.ACTIVATE && body.value.alarm === AlarmType.NOSPACE;
    });
  }

  #difference(call: Call, answer: Answer, { answer: expected, revision }: ModelResult): Difference | undefined {
    if (expected.kind === "refused")
      return { path: "success", text: `contradicts the expected error "${expected.text}"` };
    if (answer.kind === "leaseGrant" && expected.kind === "leaseGrant" && call.kind === "leaseGrant") {
      const { ID, TTL } = answer.response;
      const { ID: wanted } = expected.response;
      if (ID !== wanted) return { path: "ID", text: `is ${ID} where ${wanted} was expected` };
      const shorter = this.#ttl.difference(call.request.TTL, TTL);
      if (shorter !== undefined) return shorter;
    }
    const difference = answerDifference(answer, expected);
    // A compaction's response has the revision at the time of the response, which may be later.
    const isLater = answer.kind === "compact" && (answer.response.header?.revision ?? 0) >= revision;
    return isLater && expected.kind === "compact" ? undefined : difference;
  }
}

/** The kinds of entries that only clients propose. */
const ONLY_CLIENTS: ReadonlySet<string> = new Set<InternalRaftRequestBody["kind"]>([
  "put",
  "deleteRange",
  "txn",
  "leaseGrant",
]);

/**
 * Infers the cluster's minimum TTL, which clients do not know. It must be one constant, and a grant that requests less
 * must get exactly that.
 */
class MinTtl {
  #least: number | undefined;
  #mostBelow = Number.POSITIVE_INFINITY;

  difference(asked: number, got: number): Difference | undefined {
    if (got === asked) {
      this.#mostBelow = Math.min(this.#mostBelow, asked);
      if (this.#least === undefined || asked >= this.#least) return undefined;
      return { path: "TTL", text: `is ${got} where ${this.#least} was expected, the minimum TTL` };
    }
    if (got < asked) return { path: "TTL", text: `is ${got} where ${asked} was expected` };
    this.#least ??= got;
    if (got === this.#least && got <= this.#mostBelow) return undefined;
    return { path: "TTL", text: `is ${got} where ${Math.max(asked, this.#least)} was expected` };
  }
}

/** Whether an entry has the request that its client sent. */
function isSameRequest(call: Call, body: InternalRaftRequestBody): boolean {
  if (call.request === body.value) return true;
  const asked = bodyOf(call);
  // The server chooses the id if the client does not.
  if (asked?.kind === "leaseGrant" && body.kind === "leaseGrant" && asked.value.ID === 0n)
    return asked.value.TTL === body.value.TTL;
  const encode = (one: typeof asked): Uint8Array => encodeInternalRaftRequest(newInternalRaftRequest({ body: one }));
  return equalBytes(encode(asked), encode(body));
}
