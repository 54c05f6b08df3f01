/**
 * A write against the log: that it is there where it was acknowledged, once, as it was asked for, and came to what its client was told;
 * and that a refusal left nothing behind (KV1, KV5, KV6, KV8). Time between operations is judged elsewhere.
 */

import { equalBytes } from "@quorate/base";
import { LEARNER_LEASE_SECONDS } from "@quorate/control";
import { encodeInternalRaftRequest, type InternalRaftRequestBody, newInternalRaftRequest } from "@quorate/proto";
import type { Answer, Call } from "../history/history.ts";
import { queueKeyOf } from "../history/service-call.ts";
import { bodyOf } from "../history/txn-parts.ts";
import { type ModelResult, REFUSALS } from "../model/model-result.ts";
import { pointAt } from "./describe.ts";
import { answerDifference, type Difference } from "./difference.ts";
import { type Case, isBefore, type Place, proposedAs } from "./replay.ts";

const KNOWN_REFUSALS: ReadonlySet<string> = new Set<string>(Object.values(REFUSALS));
/** Those that only an entry of the log can have come to, where the request was not a transaction; alarms are known without one. */
const SAID_BY_THE_LOG: ReadonlySet<string> = new Set(
  [...KNOWN_REFUSALS].filter((text) => text !== REFUSALS.noSpace && text !== REFUSALS.corrupt),
);

export class WriteJudge {
  readonly #run: Case;
  /** By place in the log: the operation that it belongs to. */
  readonly #owners = new Map<number, number>();
  readonly #ttl = new LeastTtl();

  constructor(run: Case) {
    this.#run = run;
  }

  /** Judges a write and says where in the log it took effect, or was refused; undefined where it is not there. */
  judge(at: number): Place | undefined {
    const { history, replay, findings } = this.#run;
    const { log, results } = replay;
    const entries = proposedAs(replay, history.operations[at]!.proposals);
    for (const place of entries) this.#own(place, at);
    const done = entries.filter((place) => results[place]!.answer.kind !== "refused");
    if (done.length > 1) {
      const where = entries.map((place) => log[place]!.index).join(" and ");
      const text = `was sent once, but the log did it more than once, at indexes ${where}.`;
      findings.about(at, "duplicated write", text);
    }
    const place = done[0] ?? entries[0];
    this.#answer(at, entries, place);
    if (place === undefined) return undefined;
    const { index } = log[place]!;
    return { low: 2 * index, high: 2 * index };
  }

  /** Finds writes in the log that no client has asked for. To be called after all operations. */
  judgeOwners(): void {
    const { history, replay, findings } = this.#run;
    const ofServices = new Set(history.serviceCalls?.flatMap(({ proposals }) => proposals));
    replay.log.forEach(({ body, requestId, index }, place) => {
      if (this.#owners.has(place) || body === undefined || requestId === 0n || !ONLY_CLIENTS.has(body.kind)) return;
      if (body.kind === "leaseGrant" && body.value.TTL === LEARNER_LEASE_SECONDS) return;
      // queue-check.ts checks these.
      if (ofServices.has(requestId) || queueKeyOf(body) !== undefined) return;
      const text = `Log entry ${index} is a ${body.kind} with request id ${requestId}, but no client's operation was proposed under that id.`;
      findings.add("write from nowhere", text);
    });
  }

  #own(place: number, at: number): void {
    const { history, replay, findings } = this.#run;
    const { call, called } = history.operations[at]!;
    const { index, proposed, body, requestId } = replay.log[place]!;
    const before = this.#owners.get(place);
    if (before !== undefined)
      findings.about(at, "shared write", `has the same entry of the log, ${index}, as ${pointAt(history, before)}.`);
    this.#owners.set(place, at);
    if (isBefore(proposed, called))
      findings.about(at, "write before its call", `is in the log at index ${index} since before it was called.`);
    if (body === undefined || isSameRequest(call, body)) return;
    const text = `was proposed under request id ${requestId}, but log entry ${index} asks for something else (a ${body.kind}).`;
    findings.about(at, "altered write", text);
  }

  #answer(at: number, entries: readonly number[], place: number | undefined): void {
    const { history, replay, findings } = this.#run;
    const { call, answer, returned } = history.operations[at]!;
    if (answer === undefined || answer.kind === "unknown" || returned === undefined) return;
    if (answer.kind === "refused") return this.#refused(at, answer.message, entries);
    if (place === undefined) {
      findings.about(at, "lost write", "was acknowledged, but none of its proposals is in the committed log.");
      return;
    }
    const { index, committed } = replay.log[place]!;
    if (!isBefore(committed, returned)) {
      const text = `was acknowledged before its log entry ${index} was committed.`;
      findings.about(at, "acknowledged before commit", text);
    }
    const difference = this.#difference(call, answer, replay.results[place]!);
    if (difference === undefined) return;
    const rule = difference.path.endsWith("header.revision") ? "wrong revision" : "wrong answer";
    const text = `was answered with ${difference.path}, which ${difference.text} by log entry ${index} and what came before it.`;
    findings.about(at, rule, text);
  }

  /** A refusal promises that nothing was done. */
  #refused(at: number, message: string, entries: readonly number[]): void {
    const { history, replay, findings } = this.#run;
    const refused = `was refused with "${message}", `;
    for (const place of entries) {
      const { answer, changed } = replay.results[place]!;
      const entry = `log entry ${replay.log[place]!.index}`;
      // A member whose own quota is exceeded does what the log says, and tells its client that there is no space: as etcd does.
      if (changed && message !== REFUSALS.noSpace)
        findings.about(at, "refused write took effect", `${refused}but ${entry} did it.`);
      else if (answer.kind === "refused" && KNOWN_REFUSALS.has(message) && answer.text !== message)
        findings.about(at, "wrong refusal", `${refused}but ${entry} comes to "${answer.text}".`);
      else if (answer.kind !== "refused" && SAID_BY_THE_LOG.has(message))
        findings.about(at, "wrong refusal", `${refused}but ${entry} had no reason to.`);
    }
    if (entries.length > 0 || history.operations[at]!.call.kind === "txn" || !SAID_BY_THE_LOG.has(message)) return;
    const text = `${refused}which only applying it can find out, but none of its proposals is in the log.`;
    findings.about(at, "refusal without an entry", text);
  }

  #difference(call: Call, answer: Answer, { answer: promised, revision }: ModelResult): Difference | undefined {
    if (promised.kind === "refused")
      return { path: "success", text: `is no answer to what is refused with "${promised.text}"` };
    if (answer.kind === "leaseGrant" && promised.kind === "leaseGrant" && call.kind === "leaseGrant") {
      const { ID, TTL } = answer.response;
      const { ID: wanted } = promised.response;
      if (ID !== wanted) return { path: "ID", text: `is ${ID} where ${wanted} was promised` };
      const shorter = this.#ttl.difference(call.request.TTL, TTL);
      if (shorter !== undefined) return shorter;
    }
    const difference = answerDifference(answer, promised);
    // A compaction tells the revision at the time of the answer, which may be a later one.
    const isLater = answer.kind === "compact" && (answer.response.header?.revision ?? 0) >= revision;
    return isLater && promised.kind === "compact" ? undefined : difference;
  }
}

/** Kinds of entries that nobody but a client proposes. */
const ONLY_CLIENTS: ReadonlySet<string> = new Set<InternalRaftRequestBody["kind"]>([
  "put",
  "deleteRange",
  "txn",
  "leaseGrant",
]);

/**
 * The shortest lease that a cluster grants is an option of its members that clients do not know; but it is one number, and whoever asks
 * for less gets exactly that.
 */
class LeastTtl {
  #least: number | undefined;
  #mostBelow = Number.POSITIVE_INFINITY;

  difference(asked: number, got: number): Difference | undefined {
    if (got === asked) {
      this.#mostBelow = Math.min(this.#mostBelow, asked);
      if (this.#least === undefined || asked >= this.#least) return undefined;
      return { path: "TTL", text: `is ${got} where ${this.#least} was promised, the least that is granted` };
    }
    if (got < asked) return { path: "TTL", text: `is ${got} where ${asked} was promised` };
    this.#least ??= got;
    if (got === this.#least && got <= this.#mostBelow) return undefined;
    return { path: "TTL", text: `is ${got} where ${Math.max(asked, this.#least)} was promised` };
  }
}

/** Whether an entry asks for what its client did. */
function isSameRequest(call: Call, body: InternalRaftRequestBody): boolean {
  if (call.request === body.value) return true;
  const asked = bodyOf(call);
  // Without an id the server draws one.
  if (asked?.kind === "leaseGrant" && body.kind === "leaseGrant" && asked.value.ID === 0n)
    return asked.value.TTL === body.value.TTL;
  const encode = (one: typeof asked): Uint8Array => encodeInternalRaftRequest(newInternalRaftRequest({ body: one }));
  return equalBytes(encode(asked), encode(body));
}
