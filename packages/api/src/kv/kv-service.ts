/**
 * etcd's KV service. It validates a request, proposes a write or reads locally, and responds. The checks run in etcd's
 * order, so a request with two faults gets the same error as from etcd.
 *
 * The keys and values of a request point into the receive buffer, and need no copy. A write is encoded before `propose`
 * returns. A waiting read keeps the buffer in memory, and the transport never overwrites that buffer.
 */

import { fail } from "@quorate/base";
import {
  checkDeleteRange,
  checkMayTxn,
  checkPut,
  checkRange,
  checkTxn,
  type DeleteRangeOutcome,
  isReadOnlyTxn,
  isSerializableTxn,
  type MachineErrorCode,
  type PutOutcome,
  preflightingTxn,
  type RangeOutcome,
  type ReadHost,
  readingRange,
  readingTxn,
  readRange,
  type TxnOutcome,
  type Work,
} from "@quorate/machine";
import { LOOK_UNITS, rowUnits, type Store } from "@quorate/mvcc";
import {
  type CompactionRequest,
  type CompactionResponse,
  type DeleteRangeRequest,
  decodeDeleteRangeRequest,
  decodeRangeRequest,
  isLongTxn,
  KVService,
  newCompare,
  newTxnRequest,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { failRead, faultOf, passes } from "../call/checks.ts";
import { newHeader } from "../call/header.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer, ReadPace, Settled } from "../etcd-server.ts";
import type { MethodDefinition, MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";
import { dropEmptyEnd, dropEmptyEnds } from "./empty-range-end.ts";
import { KvEncoder, sizeRead } from "./encoding.ts";
import { memoryToSend, respondInParts } from "./long-response.ts";
import { awaitPhysicalCompaction } from "./physical-compaction.ts";
import { decodePut, PlainPut } from "./plain-put.ts";
import { decodeTxn, PlainTxn } from "./plain-txn.ts";
import { RangeStreams } from "./range-stream.ts";
import { KvReads, mayRange, type Reading } from "./reads.ts";
import { ResponseRows } from "./response-rows.ts";

type RangeCall = Call<RangeRequest, RangeOutcome>;
type PutCall = Call<PlainPut | PutRequest, PutOutcome>;
type TxnCall = Call<PlainTxn | TxnRequest, TxnOutcome>;

export class KvService {
  readonly #server: EtcdServer;
  readonly #encoder: KvEncoder;
  readonly #reads: KvReads;

  /** @param pace overrides the pace of long reads. */
  constructor(server: EtcdServer, pace?: ReadPace) {
    this.#server = server;
    this.#encoder = new KvEncoder(server);
    this.#reads = new KvReads(server, pace);
  }

  register(registry: MethodRegistry): void {
    const encoder = this.#encoder;
    const streams = new RangeStreams(this.#server, encoder, this.#reads);
    const range = withCodec(KVService.range, decodeRange, (outcome: RangeOutcome) => encoder.range(outcome));
    const put = withCodec(KVService.put, decodePut, (outcome: PutOutcome) => encoder.put(outcome));
    const del = withCodec(KVService.deleteRange, decodeDelete, (outcome: DeleteRangeOutcome) =>
      encoder.deleteRange(outcome),
    );
    const decode = (bytes: Uint8Array): PlainTxn | TxnRequest => decodeAnyTxn(bytes, this.#server.limits.maxTxnOps);
    const txn = withCodec(KVService.txn, decode, (outcome: TxnOutcome) => encoder.txn(outcome));
    const stream = withCodec(KVService.rangeStream, decodeRange, (bytes: Uint8Array) => bytes);
    registry
      .unary(range, METHODS.kv.range, (request, call) => this.#range(request, call))
      .unary(stream, METHODS.kv.rangeStream, (request, call) => streams.serve(request, call))
      .unary(put, METHODS.kv.put, (request, call) => this.#put(request, call))
      .unary(del, METHODS.kv.deleteRange, (request, call) => this.#deleteRange(request, call))
      .unary(txn, METHODS.kv.txn, (request, call) => this.#txn(request, call))
      .unary(KVService.compact, METHODS.kv.compact, (request, call) => this.#compact(request, call));
  }

  #range(request: RangeRequest, call: RangeCall): void {
    if (!passes(call, () => checkRange(request))) return;
    if (request.serializable) return this.#readRange(request, call);
    this.#server.confirmRead((failure) => {
      if (failure !== undefined) failCall(call, failure);
      else this.#readRange(request, call);
    });
  }

  #readRange(request: RangeRequest, call: RangeCall): void {
    // Even a cancelled call must be failed. That releases its slot in the connection's limit on running calls.
    if (call.isFinished) return failCall(call, "Timeout");
    if (!mayRange(this.#server, request, call)) return;
    if (request.rangeEnd === undefined && this.#reads.hasBudget) return this.#readKey(request, call);
    const server = this.#server;
    const host = this.#hostOf(call);
    const respond = (outcome: RangeOutcome): void => this.#respond(call, outcome, () => this.#readRange(request, call));
    this.#reads.add(call, function* (store) {
      if (mayRange(server, request, call)) respond(yield* readingRange(store, request, host));
    });
  }

  /** The fast path for a single key. */
  #readKey(request: RangeRequest, call: RangeCall): void {
    const { observer } = this.#server;
    let outcome: RangeOutcome;
    observer?.readingKey();
    try {
      outcome = readRange(this.#server.machine.parts.store, request);
    } catch (error) {
      observer?.keyRead(false);
      failRead(this.#server, call, error);
      return;
    }
    observer?.keyRead(true);
    const row = outcome.rows[0];
    this.#reads.spend(row === undefined ? LOOK_UNITS : rowUnits(row));
    if (!call.defersRead(row?.length ?? 0, () => this.#readRange(request, call))) call.respond(outcome);
  }

  /**
   * Sends the response of a read. If the client has too many unread responses, the response is discarded instead.
   * @param again is called later to repeat the read, if the response was discarded.
   */
  #respond<Req, Outcome extends RangeOutcome | TxnOutcome>(
    call: Call<Req, Outcome>,
    outcome: Outcome,
    again: () => void,
  ): void {
    const parts = this.#encoder.parts(outcome);
    if (parts !== undefined) call.keep?.(0);
    if (call.defersRead(parts === undefined ? sizeRead(outcome) : memoryToSend(parts), again)) return;
    if (parts === undefined) return call.respond(outcome);
    call.account?.settle(outcome);
    respondInParts(this.#server, this.#reads, call, parts);
  }

  #hostOf({ account }: RangeCall | TxnCall): ReadHost {
    const { budget, partBytes, recordGrowth: onPart } = this.#reads;
    return { budget, newBuffer: () => new ResponseRows({ partBytes, onPart, bounds: account?.keyBounds }) };
  }

  #put(request: PlainPut | PutRequest, call: PutCall): void {
    const { caller } = call.client;
    if (request instanceof PlainPut) this.#server.proposePut(caller, request.bytes, putResponder(call));
    else if (passes(call, () => checkPut(request)))
      this.#server.propose(caller, { kind: "put", value: request }, putResponder(call));
  }

  #deleteRange(request: DeleteRangeRequest, call: Call<DeleteRangeRequest, DeleteRangeOutcome>): void {
    if (!passes(call, () => checkDeleteRange(request))) return;
    this.#server.propose(call.client.caller, { kind: "deleteRange", value: request }, (settled) => {
      if (settled.kind === "deleteRange") call.respond(settled);
      else failSettled(call, settled);
    });
  }

  #txn(request: PlainTxn | TxnRequest, call: TxnCall): void {
    if (!(request instanceof PlainTxn)) return this.#decodedTxn(request, call);
    const { limits, machine } = this.#server;
    const { caller } = call.client;
    if (request.width <= limits.maxTxnOps && request.isPermitted(machine.parts.auth, caller))
      this.#server.proposeTxn(caller, request.bytes, txnResponder(call));
    else this.#decodedTxn(request.decode(), call);
  }

  #decodedTxn(request: TxnRequest, call: TxnCall): void {
    if (!passes(call, () => checkTxn(request, this.#server.limits.maxTxnOps))) return;
    const isReadOnly = isReadOnlyTxn(request);
    if (isReadOnly && isSerializableTxn(request)) return this.#readTxn(request, call);
    if (!isReadOnly && !readsRevisions(request) && this.#denial(request, call) === undefined) {
      return this.#proposeTxn(request, call);
    }
    this.#server.confirmRead((failure) => {
      if (failure !== undefined) failCall(call, failure);
      else if (isReadOnly) this.#readTxn(request, call);
      else this.#checkThenPropose(request, call);
    });
  }

  #readTxn(request: TxnRequest, call: TxnCall): void {
    if (call.isFinished) return failCall(call, "Timeout");
    if (!this.#mayTxn(request, call)) return;
    const host = this.#hostOf(call);
    const respond = (outcome: TxnOutcome): void => this.#respond(call, outcome, () => this.#readTxn(request, call));
    const isPermitted = (): boolean => this.#mayTxn(request, call);
    const reading: Reading = function* (store) {
      if (isPermitted()) respond(yield* readingTxn(store, request, host));
    };
    this.#reads.add(call, reading, "txn");
  }

  /**
   * Up to 3.6, etcd runs a transaction's ranges only on the member that proposed it. A transaction whose range fails
   * would then fail on some members only, and the members would diverge. So the transaction is checked against current
   * data first, and is not proposed if the check fails.
   */
  #checkThenPropose(request: TxnRequest, call: TxnCall): void {
    this.#reads.add(call, (store) => this.#checkingThenProposing(store, request, call), "other");
  }

  *#checkingThenProposing(store: Store, request: TxnRequest, call: TxnCall): Work<void> {
    if (!this.#mayTxn(request, call)) return;
    yield* preflightingTxn(store, this.#server.machine.parts.lessor, request, this.#reads.budget);
    this.#proposeTxn(request, call);
  }

  /** Fails the call unless its caller has the transaction's permissions. */
  #mayTxn(request: TxnRequest, call: TxnCall): boolean {
    const fault = this.#denial(request, call);
    if (fault !== undefined) failCall(call, fault);
    return fault === undefined;
  }

  /**
   * Returns the permission error for a transaction, if any. Every member checks again when it applies the transaction,
   * in case a permission is revoked meanwhile.
   */
  #denial(request: TxnRequest, { client: { caller } }: TxnCall): MachineErrorCode | undefined {
    const { auth, lessor: leases } = this.#server.machine.parts;
    return auth.isEnabled ? faultOf(() => checkMayTxn({ auth, leases }, caller, request)) : undefined;
  }

  #proposeTxn(request: TxnRequest, call: TxnCall): void {
    this.#server.propose(call.client.caller, { kind: "txn", value: request }, txnResponder(call));
  }

  #compact(request: CompactionRequest, call: Call<CompactionRequest, CompactionResponse>): void {
    const respond = (): void => {
      const { currentRev } = this.#server.machine.parts.store;
      call.respond({ header: newHeader(this.#server, currentRev) });
    };
    this.#server.propose(call.client.caller, { kind: "compaction", value: request }, (settled) => {
      if (settled.kind !== "compaction") failSettled(call, settled);
      else if (request.physical) awaitPhysicalCompaction(this.#server, request.revision, call, respond);
      else respond();
    });
  }
}

function decodeRange(bytes: Uint8Array): RangeRequest {
  return dropEmptyEnd(decodeRangeRequest(bytes));
}

function decodeDelete(bytes: Uint8Array): DeleteRangeRequest {
  return dropEmptyEnd(decodeDeleteRangeRequest(bytes));
}

/**
 * A transaction that is too long to decode is replaced by the shortest one with too many operations. The call then
 * passes the usual gates, and fails with the usual error.
 */
function decodeAnyTxn(bytes: Uint8Array, maxOps: number): PlainTxn | TxnRequest {
  if (isLongTxn(bytes, maxOps))
    return newTxnRequest({ compare: Array.from({ length: maxOps + 1 }, () => newCompare()) });
  const txn = decodeTxn(bytes);
  if (!(txn instanceof PlainTxn)) dropEmptyEnds(txn);
  return txn;
}

/** Returns the method with a different codec, so that the service can respond with an `Outcome` directly. */
function withCodec<Req, Outcome>(
  { path, isClientStreaming, isServerStreaming }: MethodDefinition<unknown, never>,
  decodeRequest: (bytes: Uint8Array) => Req,
  encodeResponse: (outcome: Outcome) => Uint8Array,
): MethodDefinition<Req, Outcome> {
  return { path, isClientStreaming, isServerStreaming, decodeRequest, encodeResponse };
}

/** Returns the callback that responds to a put. It is created here so that it does not keep the request in memory. */
function putResponder(call: PutCall): (settled: Settled) => void {
  return (settled) => {
    if (settled.kind === "put") call.respond(settled);
    else failSettled(call, settled);
  };
}

function txnResponder(call: TxnCall): (settled: Settled) => void {
  return (settled) => {
    if (settled.kind === "txn") call.respond(settled);
    else failSettled(call, settled);
  };
}

function failSettled<Req, Res>(call: Call<Req, Res>, settled: Settled): void {
  if (settled.kind !== "failed") fail(`a request was settled as ${settled.kind}`);
  failCall(call, settled.code);
}

/** Whether a transaction has a top-level range at a specific revision, and so needs `#checkThenPropose`. */
function readsRevisions({ success, failure }: TxnRequest): boolean {
  return hasRevision(success) || hasRevision(failure);
}

function hasRevision(ops: TxnRequest["success"]): boolean {
  for (let i = 0; i < ops.length; i++) {
    const { request } = ops[i]!;
    if (request?.kind === "requestRange" && request.value.revision !== 0) return true;
  }
  return false;
}
