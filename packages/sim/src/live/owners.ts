/**
 * Which entry of the log each operation became, where members cannot be asked for the ids of their proposals: the entry asks for the same, was
 * proposed by the member that the client had asked, and came to what the client was told. Clients write no value twice, so most operations
 * have one such entry; of equal ones, whoever was answered first has the first that is not older than what was known when he asked.
 */
import { latin1FromBytes } from "@quorate/base";
import { encodeInternalRaftRequest, type InternalRaftRequestBody, newInternalRaftRequest } from "@quorate/proto";
import { answerDifference } from "../check/difference.ts";
import { inTime } from "../check/in-time.ts";
import { headerRevision } from "../check/reads.ts";
import { isBefore, type Replay } from "../check/replay.ts";
import type { Answer, Call, LogEntry, Operation } from "../history/history.ts";
import { bodyOf } from "../history/txn-parts.ts";
import type { ModelResult } from "../model/model-result.ts";

/** A request id begins with the last bits of the member's. */
const MEMBER_BITS = 16;
const ID_BITS = 64;

/** Where nothing fits these, the request may have come to nothing. */
const NO_ENTRY: ReadonlySet<Answer["kind"]> = new Set<Answer["kind"]>(["refused", "unknown"]);

/**
 * The same operations with the request ids of their proposals.
 * @param withMoments the log with the moments that follow from the operations that were answered.
 */
export function withProposals(
  operations: readonly Operation[],
  replay: Replay,
  withMoments: (answered: readonly Operation[]) => readonly LogEntry[],
): Operation[] {
  const free = new FreeEntries(replay);
  const floors = floorsOf(operations, replay);
  const found = new Map<Operation, bigint>();
  const own = (operation: Operation, isPossible: (place: number) => boolean): void => {
    const id = free.take(operation, isPossible);
    if (id !== undefined) found.set(operation, id);
  };
  const named = (): Operation[] =>
    operations.map((operation) => {
      const id = found.get(operation);
      return { ...operation, proposals: id === undefined ? [] : [id] };
    });
  const isKnown = ({ answer }: Operation): boolean => answer !== undefined && answer.kind !== "unknown";
  const known = operations.filter(isKnown).sort((a, b) => (a.returned?.order ?? 0) - (b.returned?.order ?? 0));
  for (const operation of known) own(operation, (place) => place > (floors.get(operation) ?? -1));
  // What is left may belong to those that nobody was told of, if it came behind their calls.
  const log = withMoments(named());
  const unknown = operations.filter((operation) => !isKnown(operation));
  for (const operation of [...unknown.filter((one) => !isNameless(one)), ...unknown.filter(isNameless)])
    own(operation, (place) => isBefore(operation.called, log[place]!.proposed));
  return named();
}

/** By operation: the last place in the log that somebody had been told of before it was called. */
function floorsOf(operations: readonly Operation[], { makers }: Replay): Map<Operation, number> {
  const floors = new Map<Operation, number>();
  let floor = -1;
  for (const { at, isReturn } of inTime(operations)) {
    const operation = operations[at]!;
    if (isReturn) floor = Math.max(floor, makers[headerRevision(operation.answer) ?? 0] ?? -1);
    else floors.set(operation, floor);
  }
  return floors;
}

class FreeEntries {
  readonly #replay: Replay;
  /** Places in the log by what was asked for and of whom. */
  readonly #places = new Map<string, number[]>();
  readonly #taken = new Set<number>();

  constructor(replay: Replay) {
    this.#replay = replay;
    replay.log.forEach(({ body, requestId }, place) => {
      if (body === undefined || requestId === 0n) return;
      const member = requestId >> BigInt(ID_BITS - MEMBER_BITS);
      this.#add(nameOf(member, body), place);
      // The member may have chosen the id.
      if (body.kind === "leaseGrant") this.#add(nameOf(member, { ...body, value: { ...body.value, ID: 0n } }), place);
    });
  }

  #add(name: string, place: number): void {
    const others = this.#places.get(name);
    if (others === undefined) this.#places.set(name, [place]);
    else others.push(place);
  }

  /** The request id of the operation's entry, which is no other's from here on. */
  take({ call, answer, member }: Operation, isPossible: (place: number) => boolean): bigint | undefined {
    const body = askedFor(call, answer);
    const all = body && this.#places.get(nameOf(BigInt.asUintN(MEMBER_BITS, member), body));
    const places = (all ?? []).filter((place) => !this.#taken.has(place));
    const { results, log } = this.#replay;
    let place = places.find((one) => isPossible(one) && isToldOf(results[one]!, answer));
    // An answer that is wrong is an answer to its entry all the same.
    if (answer !== undefined && !NO_ENTRY.has(answer.kind)) place ??= places[0];
    if (place === undefined) return undefined;
    this.#taken.add(place);
    return log[place]!.requestId;
  }
}

/** Asks for a lease without an id: the member chooses one. */
function isNameless({ call }: Pick<Operation, "call">): boolean {
  return call.kind === "leaseGrant" && call.request.ID === 0n;
}

/** What stands in the log for a request, as far as its client knows. */
function askedFor(call: Call, answer: Answer | undefined): InternalRaftRequestBody | undefined {
  if (call.kind !== "leaseGrant" || call.request.ID !== 0n || answer?.kind !== "leaseGrant") return bodyOf(call);
  return { kind: "leaseGrant", value: { ...call.request, ID: answer.response.ID } };
}

function nameOf(member: bigint, body: InternalRaftRequestBody): string {
  return `${member} ${latin1FromBytes(encodeInternalRaftRequest(newInternalRaftRequest({ body })))}`;
}

/** Whether an entry comes to what a client was told. */
function isToldOf({ answer: promised, revision }: ModelResult, answer: Answer | undefined): boolean {
  if (answer === undefined || answer.kind === "unknown") return true;
  if (answer.kind === "refused") return promised.kind === "refused" && promised.text === answer.message;
  // Of two equal deletions the second ends at the revision of the first, with another answer.
  if (answer.kind === "txn" || answer.kind === "deleteRange") return answerDifference(answer, promised) === undefined;
  const told = answer.response.header?.revision ?? 0;
  return promised.kind === answer.kind && (answer.kind === "compact" ? told >= revision : told === revision);
}
