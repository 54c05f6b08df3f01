import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxn,
  failureCode,
  MACHINE_ERROR_TEXTS,
  type Machine,
  MachineError,
  type Outcome,
  openMachine,
  readRange,
  readTxn,
  toDeleteRangeResponse,
  toPutResponse,
  toRangeResponse,
  toTxnResponse,
} from "@quorate/machine";
import {
  AlarmAction,
  AlarmType,
  decodeInternalRaftRequest,
  encodeInternalRaftRequest,
  type InternalRaftRequestBody,
  newCompactionResponse,
  newInternalRaftRequest,
  newLeaseGrantResponse,
  newRangeRequest,
  newRequestHeader,
  newResponseHeader,
  type RangeResponse,
  type TxnResponse,
} from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import type { ModelAnswer } from "./model-result.ts";
import { REFUSALS } from "./model-result.ts";
import { ReferenceModel } from "./reference-model.ts";
import { RandomRequests } from "./testing/random-requests.ts";

const REQUESTS = 3_000;
/** Alarms are cleared after at most this many requests. */
const ALARMED = 40;
const MIN_TTL_SECONDS = 2;
const OPTIONS = { isWanted: () => true, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };
const MOMENT = { ms: 0, order: 0 };

function newMachine(): Machine {
  const lessor = { minTtlSeconds: MIN_TTL_SECONDS, maxClockStepMs: 300, checkpointIntervalMs: undefined };
  return openMachine(new MemoryBackend(), { lessor });
}

/** Whether the API would let a request through to the log. */
function isRequest({ kind, value }: InternalRaftRequestBody): boolean {
  try {
    if (kind === "put") checkPut(value);
    else if (kind === "deleteRange") checkDeleteRange(value);
    else if (kind === "txn") checkTxn(value, 128);
    return true;
  } catch (error) {
    if (error instanceof MachineError) return false;
    throw error;
  }
}

/** Converts the machine's outcome to the model's form. */
function toAnswer(outcome: Outcome): ModelAnswer {
  const header = newResponseHeader({ revision: outcome.kind === "skipped" ? 0 : outcome.revision });
  switch (outcome.kind) {
    case "put":
      return { kind: "put", response: toPutResponse(outcome, header) };
    case "deleteRange":
      return { kind: "deleteRange", response: toDeleteRangeResponse(outcome, header) };
    case "txn":
      return { kind: "txn", response: toTxnResponse(outcome, header) };
    case "compaction":
      return { kind: "compact", response: newCompactionResponse({ header }) };
    case "leaseGrant":
      return {
        kind: "leaseGrant",
        response: newLeaseGrantResponse({ header, ID: outcome.id, TTL: outcome.ttlSeconds }),
      };
    case "failed":
      return { kind: "refused", text: MACHINE_ERROR_TEXTS[outcome.code] as (typeof REFUSALS)[keyof typeof REFUSALS] };
    case "done":
      // The machine's outcome of a revocation has only a revision.
      return { kind: "leaseRevoke", response: { header } };
    default:
      return { kind: "none" };
  }
}

function readOr<T>(read: () => T): T | string {
  try {
    return read();
  } catch (error) {
    const code = failureCode(error);
    if (code === undefined) throw error;
    return MACHINE_ERROR_TEXTS[code];
  }
}

/** A machine and a model that apply the same entries. */
class Pair {
  readonly machine: Machine = newMachine();
  readonly model = new ReferenceModel(MIN_TTL_SECONDS);
  readonly draw: RandomRequests;
  compactions = 0;
  #index = 0;

  constructor(draw: RandomRequests) {
    this.draw = draw;
  }

  get revisions(): { revision: number; compactRevision: number } {
    const { currentRev, compactRev } = this.machine.parts.store;
    return { revision: currentRev, compactRevision: compactRev };
  }

  apply(body: InternalRaftRequestBody): void {
    const index = ++this.#index;
    const requestId = BigInt(index);
    const request = newInternalRaftRequest({ header: newRequestHeader({ ID: requestId }), body });
    const data = encodeInternalRaftRequest(request);
    const { outcome } = this.machine.apply({ index, data }, OPTIONS);
    const decoded = decodeInternalRaftRequest(data).body;
    const entry = { index, term: 1, requestId, body: decoded, committed: MOMENT, proposed: MOMENT };
    const result = this.model.apply(entry);
    const answer = toAnswer(outcome);
    const isSilent = body.kind === "leaseCheckpoint" || body.kind === "alarm";
    assert.deepEqual(result.answer, isSilent && answer.kind !== "refused" ? { kind: "none" } : answer);
    assert.deepEqual({ revision: result.revision, compactRevision: this.model.compactRevision }, this.revisions);
    if (answer.kind === "compact") this.compactions++;
    this.compareLeases();
  }

  liftAlarms(): void {
    for (const alarm of [AlarmType.NOSPACE, AlarmType.CORRUPT] as const)
      this.apply({ kind: "alarm", value: { action: AlarmAction.DEACTIVATE, memberID: 1n, alarm } });
  }

  compareLeases(): void {
    const { lessor } = this.machine.parts;
    assert.equal(lessor.size, this.model.leases.size);
    for (const { id, keys } of this.model.leases.values()) assert.equal(lessor.keysOf(id).length, keys.size);
  }

  /** Compares random reads at the current and at earlier revisions. */
  compareReads(): void {
    const { store } = this.machine.parts;
    const { model, revisions } = this;
    const header = newResponseHeader({ revision: store.currentRev });
    const range = this.draw.range(revisions);
    checkRange(range);
    const expected: RangeResponse | string =
      range.revision > model.revision
        ? REFUSALS.futureRevision
        : range.revision > 0 && range.revision < model.compactRevision
          ? REFUSALS.compacted
          : model.range(range, model.revision);
    assert.deepEqual(
      readOr(() => toRangeResponse(readRange(store, range), header)),
      expected,
    );
    const txn = this.draw.readTxn(revisions);
    const read = readOr((): TxnResponse => toTxnResponse(readTxn(store, txn), header));
    if (typeof read !== "string") assert.deepEqual(read, model.readTxn(txn, model.revision));
  }
}

describe("sim/model/differential", () => {
  it("answers as the real machine does", () => {
    withSeed("differential.test", ({ prng }) => {
      const pair = new Pair(new RandomRequests(prng));
      for (let i = 0; i < REQUESTS; i++) {
        const body = pair.draw.body(pair.revisions);
        if (isRequest(body)) pair.apply(body);
        if (i % ALARMED === 0) pair.liftAlarms();
        pair.compareReads();
        if (prng.chance(0.3)) pair.machine.parts.store.stepCompaction(1 + prng.below(10));
      }
      assert.ok(pair.model.revision > REQUESTS / 10, "most requests had an effect");
      assert.ok(pair.compactions > 5, "and some were compactions");
    });
  });

  it("can read every past revision, even a compacted one", () => {
    withSeed("differential.test", ({ prng }) => {
      const pair = new Pair(new RandomRequests(prng));
      const all = newRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
      const seen: { readonly revision: number; readonly kvs: RangeResponse["kvs"] }[] = [];
      for (let i = 0; i < 500; i++) {
        const body = pair.draw.body(pair.revisions);
        if (!isRequest(body)) continue;
        pair.apply(body);
        const { store } = pair.machine.parts;
        const revision = store.currentRev;
        seen.push({ revision, kvs: toRangeResponse(readRange(store, all), newResponseHeader()).kvs });
      }
      for (const { revision, kvs } of seen) assert.deepEqual(pair.model.range(all, revision).kvs, kvs);
    });
  });
});
