/**
 * Generates correct histories, as from a faultless cluster whose clients sometimes time out. Random operations of all
 * kinds overlap, and each takes effect between its call and its response. Some get no response, and some of those take
 * effect later.
 */
import type { Prng } from "@quorate/base";
import type { InternalRaftRequestBody } from "@quorate/proto";
import type { Answer, Call } from "../../history/history.ts";
import { isReadOnly } from "../../model/model-path.ts";
import { REFUSALS } from "../../model/model-result.ts";
import { RandomRequests } from "../../model/testing/random-requests.ts";
import { HistoryBuilder, type Pending } from "./history-builder.ts";

/** An operation in progress. `expected` is set once a read has taken effect. */
type Running = { readonly pending: Pending; readonly isRead: boolean; isIn: boolean; expected: Answer | undefined };

export type RandomHistoryOptions = {
  readonly operations: number;
  readonly clients: number;
  /** The chance that an operation gets no response. */
  readonly lost: number;
};

/** A correct history with its log. */
export function randomHistory(prng: Prng, options: RandomHistoryOptions): HistoryBuilder {
  const builder = new HistoryBuilder();
  const requests = new RandomRequests(prng);
  const running: Running[] = [];
  /** Writes without a response that are not in the log yet. */
  const strays: Running[] = [];
  while (builder.operations.length < options.operations || running.length > 0) {
    const wantsMore = builder.operations.length < options.operations && running.length < options.clients;
    if (wantsMore && prng.chance(0.5)) running.push(begin(builder, drawCall(prng, requests, builder)));
    else if (strays.length > 0 && prng.chance(0.1))
      takeEffect(builder, strays.splice(prng.below(strays.length), 1)[0]!);
    else if (running.length > 0) {
      const at = prng.below(running.length);
      const one = running[at]!;
      if (!one.isIn && !prng.chance(options.lost)) takeEffect(builder, one);
      else {
        running.splice(at, 1);
        if (finish(prng, one, options.lost) && prng.chance(0.5)) strays.push(one);
      }
    }
  }
  return builder;
}

function begin(builder: HistoryBuilder, call: Call): Running {
  const isRead = call.kind === "range" || (call.kind === "txn" && isReadOnly(call.request));
  return { pending: builder.call(call), isRead, isIn: false, expected: undefined };
}

function takeEffect(builder: HistoryBuilder, one: Running): void {
  one.isIn = true;
  if (one.isRead) one.expected = readNow(builder, one.pending.operation.call);
  else one.pending.commit();
}

/** Returns true if it abandons a write that has not taken effect. */
function finish(prng: Prng, one: Running, lost: number): boolean {
  if (!one.isIn || prng.chance(lost)) {
    one.pending.lose();
    return !one.isIn && !one.isRead;
  }
  if (one.expected === undefined) one.pending.answer();
  else one.pending.end(one.expected);
  return false;
}

function readNow(builder: HistoryBuilder, call: Call): Answer {
  const { revision, compactRevision } = builder.model;
  if (call.kind === "range" && call.request.revision > revision) return refused(REFUSALS.futureRevision);
  if (call.kind === "range" && call.request.revision > 0 && call.request.revision < compactRevision)
    return refused(REFUSALS.compacted);
  return structuredClone(builder.read(call, revision));
}

function refused(message: string): Answer {
  return { kind: "refused", code: 11, message };
}

function drawCall(prng: Prng, requests: RandomRequests, builder: HistoryBuilder): Call {
  const revisions = { revision: builder.model.revision, compactRevision: builder.model.compactRevision };
  if (prng.chance(0.5)) {
    const request = requests.range(revisions);
    return { kind: "range", request: prng.chance(0.5) ? { ...request, rangeEnd: undefined, revision: 0 } : request };
  }
  for (;;) {
    const call = toCall(requests.body(revisions));
    if (call !== undefined) return call;
  }
}

/** Returns undefined for requests that clients do not make, and for read-only transactions. */
function toCall({ kind, value }: InternalRaftRequestBody): Call | undefined {
  if (kind === "txn" && isReadOnly(value)) return undefined;
  if (kind === "compaction") return { kind: "compact", request: value };
  const isClients = ["put", "deleteRange", "txn", "leaseGrant", "leaseRevoke"].includes(kind);
  return isClients ? ({ kind, request: value } as Call) : undefined;
}
