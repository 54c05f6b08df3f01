/**
 * Matches operations to log entries, for real members, which do not report their proposal ids. A matching entry has the
 * same request, was proposed by the member that the client called, and has the result that the client got. Clients
 * never write a value twice, so most operations have one match. Identical operations are matched in the order of their
 * responses, each to the first entry that is newer than what had been observed before its call.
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

/** A request id begins with the low bits of the member id. */
const MEMBER_BITS = 16;
const ID_BITS = 64;

/** A request with one of these outcomes may have no entry. */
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
  const unmatched = new UnmatchedEntries(replay);
  const floors = floorsOf(operations, replay);
  const found = new Map<Operation, bigint>();
  const match = (operation: Operation, isPossible: (position: number) => boolean): void => {
    const id = unmatched.take(operation, isPossible);
    if (id !== undefined) found.set(operation, id);
  };
  const named = (): Operation[] =>
    operations.map((operation) => {
      const id = found.get(operation);
      return { ...operation, proposals: id === undefined ? [] : [id] };
    });
  const isKnown = ({ answer }: Operation): boolean => answer !== undefined && answer.kind !== "unknown";
  const known = operations.filter(isKnown).sort((a, b) => (a.returned?.order ?? 0) - (b.returned?.order ?? 0));
  for (const operation of known) match(operation, (position) => position > (floors.get(operation) ?? -1));
  // The remaining entries may belong to operations with an unknown outcome that were called before them.
  const log = withMoments(named());
  const unknown = operations.filter((operation) => !isKnown(operation));
  for (const operation of [...unknown.filter((one) => !isGrantWithoutId(one)), ...unknown.filter(isGrantWithoutId)])
    match(operation, (position) => isBefore(operation.called, log[position]!.proposed));
  return named();
}

/** For each operation, the last log position that a client had observed before its call. */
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

class UnmatchedEntries {
  readonly #replay: Replay;
  /** Log positions, by member and request. */
  readonly #positions = new Map<string, number[]>();
  readonly #taken = new Set<number>();

  constructor(replay: Replay) {
    this.#replay = replay;
    replay.log.forEach(({ body, requestId }, position) => {
      if (body === undefined || requestId === 0n) return;
      const member = requestId >> BigInt(ID_BITS - MEMBER_BITS);
      this.#add(keyOf(member, body), position);
      // The member may have chosen the id.
      if (body.kind === "leaseGrant") this.#add(keyOf(member, { ...body, value: { ...body.value, ID: 0n } }), position);
    });
  }

  #add(name: string, position: number): void {
    this.#positions.getOrInsert(name, []).push(position);
  }

  /** Claims the operation's entry, and returns its request id. */
  take({ call, answer, member }: Operation, isPossible: (position: number) => boolean): bigint | undefined {
    const body = loggedBody(call, answer);
    const all = body && this.#positions.get(keyOf(BigInt.asUintN(MEMBER_BITS, member), body));
    const positions = (all ?? []).filter((position) => !this.#taken.has(position));
    const { results, log } = this.#replay;
    let position = positions.find((one) => isPossible(one) && matchesResponse(results[one]!, answer));
    // A wrong response still belongs to its entry.
    if (answer !== undefined && !NO_ENTRY.has(answer.kind)) position ??= positions[0];
    if (position === undefined) return undefined;
    this.#taken.add(position);
    return log[position]!.requestId;
  }
}

/** A lease grant without an id: the member chooses one. */
function isGrantWithoutId({ call }: Pick<Operation, "call">): boolean {
  return call.kind === "leaseGrant" && call.request.ID === 0n;
}

/** The log entry's body for a request, as far as its client knows it. */
function loggedBody(call: Call, answer: Answer | undefined): InternalRaftRequestBody | undefined {
  if (call.kind !== "leaseGrant" || call.request.ID !== 0n || answer?.kind !== "leaseGrant") return bodyOf(call);
  return { kind: "leaseGrant", value: { ...call.request, ID: answer.response.ID } };
}

function keyOf(member: bigint, body: InternalRaftRequestBody): string {
  return `${member} ${latin1FromBytes(encodeInternalRaftRequest(newInternalRaftRequest({ body })))}`;
}

/** Whether an entry's result matches the client's response. */
function matchesResponse({ answer: expected, revision }: ModelResult, answer: Answer | undefined): boolean {
  if (answer === undefined || answer.kind === "unknown") return true;
  if (answer.kind === "refused") return expected.kind === "refused" && expected.text === answer.message;
  // Of two equal deletions the second ends at the revision of the first, with another answer.
  if (answer.kind === "txn" || answer.kind === "deleteRange") return answerDifference(answer, expected) === undefined;
  const reported = answer.response.header?.revision ?? 0;
  return expected.kind === answer.kind && (answer.kind === "compact" ? reported >= revision : reported === revision);
}
