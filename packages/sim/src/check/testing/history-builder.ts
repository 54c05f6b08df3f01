/**
 * Builds histories by hand, in order: clients call, entries are committed, responses arrive. A response is the
 * reference model's unless the test forges it, so a test only states what is wrong.
 *
 *     const builder = new HistoryBuilder();
 *     builder.put("a", "1");                                 called, committed and answered
 *     const slow = builder.call(put("a", "2"));              called ...
 *     slow.commit();                                         ... committed ...
 *     slow.answer();                                         ... and answered correctly
 *     builder.ask(get("a"), { as: 2 });                      a read that is served from revision 2
 */
import { assert, bytesFromLatin1 } from "@quorate/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type CompareTargetUnion,
  type InternalRaftRequestBody,
  type KeyValue,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newPutResponse,
  newRangeRequest,
  newResponseHeader,
  newTxnRequest,
  type PutRequest,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
} from "@quorate/proto";
import type { Answer, Call, History, LogEntry, Moment, Operation } from "../../history/history.ts";
import { bodyOf } from "../../history/txn-parts.ts";
import { isReadOnly } from "../../model/model-path.ts";
import type { ModelAnswer } from "../../model/model-result.ts";
import { ReferenceModel } from "../../model/reference-model.ts";

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** The fields of all response types, for forging. A response has only those of its own type. */
export type Forged = {
  header: ResponseHeader;
  kvs: KeyValue[];
  more: boolean;
  count: number;
  prevKv: KeyValue | undefined;
  deleted: number;
  prevKvs: KeyValue[];
  succeeded: boolean;
  responses: ResponseOp[];
  ID: bigint;
  TTL: number;
};

/** Falsifies a copy of the correct response. */
export type Forge = (response: Forged) => void;

/** Overwrites fields of the response. */
export function withFields(fields: Partial<Forged>): Forge {
  return (response) => void Object.assign(response, fields);
}

/** Overwrites the revision in the header. */
export function withRevision(revision: number): Forge {
  return (response) => void Object.assign(response.header, { revision });
}

/** Overwrites fields of the first key that was read. */
export function withFirstKv(fields: Partial<KeyValue>): Forge {
  return ({ kvs }) => void Object.assign(kvs[0]!, fields);
}

/** Overwrites fields of a range response in a transaction. */
export function withRangeAt(at: number, fields: Partial<RangeResponse>): Forge {
  return ({ responses }) => void Object.assign(responses[at]!.response!.value, fields);
}

export class Pending {
  readonly #builder: HistoryBuilder;
  readonly operation: Mutable<Operation>;
  #expected: Answer | undefined;

  constructor(builder: HistoryBuilder, operation: Mutable<Operation>) {
    this.#builder = builder;
    this.operation = operation;
  }

  /** Appends and commits its entry. A second call commits a duplicate. */
  commit(): this {
    const expected = this.#builder.enter(this.operation);
    this.#expected ??= expected;
    return this;
  }

  /**
   * Returns the correct response, modified by `forge`.
   * @param as the revision that a read is served from.
   */
  answer({ forge, as }: { readonly forge?: Forge; readonly as?: number } = {}): Operation {
    const expected = this.#expected ?? this.#builder.read(this.operation.call, as ?? this.#builder.model.revision);
    const copy = structuredClone(expected);
    if ("response" in copy) forge?.(copy.response as Forged);
    return this.end(copy);
  }

  /** Ends it with an unknown outcome. */
  lose(): Operation {
    return this.end({ kind: "unknown", message: "etcdserver: request timed out" });
  }

  /** Acknowledges a put with this revision, whether or not it was committed. */
  acknowledge(revision: number): Operation {
    const header = newResponseHeader({ revision });
    return this.end({ kind: "put", response: newPutResponse({ header }) });
  }

  refuse(message: string): Operation {
    return this.end({ kind: "refused", code: 9, message });
  }

  end(answer: Answer): Operation {
    this.operation.answer = answer;
    this.operation.returned = this.#builder.moment();
    return this.operation;
  }
}

export class HistoryBuilder {
  readonly model: ReferenceModel = new ReferenceModel();
  readonly operations: Operation[] = [];
  readonly log: LogEntry[] = [];
  #order = 0;
  #requests = 0n;

  get history(): History {
    return { operations: this.operations, watches: [], holds: [] };
  }

  /** Two keys, each put twice: revisions 2 to 5, and the log up to index 4. */
  begin(): this {
    for (const value of ["1", "2"]) for (const key of ["a", "b"]) this.put(key, value);
    return this;
  }

  /** A key at an earlier revision, for forging stale results. */
  kv(key: string, revision: number): KeyValue {
    const kv = this.model.valueAt(key, revision);
    assert(kv !== undefined, "the key was there");
    return kv;
  }

  moment(): Moment {
    this.#order++;
    return { ms: this.#order, order: this.#order };
  }

  call(call: Call, client = 1): Pending {
    const isRead = call.kind === "range" || (call.kind === "txn" && isReadOnly(call.request));
    const isLogged = !isRead && call.kind !== "leaseKeepAlive" && call.kind !== "leaseTimeToLive";
    const operation: Mutable<Operation> = {
      client,
      member: 0x8e9e05c52164694dn,
      call,
      called: this.moment(),
      returned: undefined,
      answer: undefined,
      proposals: isLogged ? [++this.#requests] : [],
    };
    this.operations.push(operation);
    return new Pending(this, operation);
  }

  /** A complete read, from call to response. */
  ask(call: Call, options: { readonly forge?: Forge; readonly as?: number } = {}): Operation {
    return this.call(call).answer(options);
  }

  /** A read that sees an entry before it is committed. */
  askUncommitted(call: Call): void {
    this.call(put("a", "3"), 2).commit();
    const entry = this.log.pop()!;
    this.ask(call);
    this.log.push({ ...entry, committed: this.moment() });
  }

  /** A complete write, from call to response. */
  do(call: Call, forge?: Forge): Operation {
    const pending = this.call(call).commit();
    return pending.answer(forge === undefined ? {} : { forge });
  }

  put(key: string, value: string, init: Partial<PutRequest> = {}): Operation {
    return this.do(put(key, value, init));
  }

  get(key: string): Operation {
    return this.ask(get(key));
  }

  /** Appends an entry that no client requested. */
  append(body: InternalRaftRequestBody, requestId = 0n): Answer {
    return this.#append(body, requestId);
  }

  enter({ call, proposals }: Operation): Answer {
    return this.#append(toBody(call), proposals[0] ?? 0n);
  }

  /** The correct response to a read when `revision` is current. */
  read(call: Call, revision: number): Answer {
    return this.model.read(call, revision) ?? { kind: "unknown", message: "never committed" };
  }

  #append(body: InternalRaftRequestBody, requestId: bigint): Answer {
    const index = this.log.length + 1;
    const proposed = this.moment();
    const entry: LogEntry = { index, term: 1, requestId, body, proposed, committed: this.moment() };
    this.log.push(entry);
    return toAnswer(this.model.apply(entry).answer);
  }
}

function toAnswer(answer: ModelAnswer): Answer {
  if (answer.kind === "refused") return { kind: "refused", code: 9, message: answer.text };
  return answer.kind === "none" ? { kind: "unknown", message: "not a client's" } : answer;
}

/** The body of a write's log entry. */
export function toBody(call: Call): InternalRaftRequestBody {
  const body = bodyOf(call);
  assert(body !== undefined, "reads are in no log");
  return body;
}

export const b: (text: string) => Uint8Array = bytesFromLatin1;

export function get(key: string, init: Partial<RangeRequest> = {}): Call {
  return { kind: "range", request: newRangeRequest({ key: b(key), ...init }) };
}

/** Reads all keys. */
export function list(init: Partial<RangeRequest> = {}): Call {
  return get("\0", { rangeEnd: b("\0"), ...init });
}

export function put(key: string, value: string, init: Partial<PutRequest> = {}): Call {
  return { kind: "put", request: newPutRequest({ key: b(key), value: b(value), ...init }) };
}

export function del(key: string, rangeEnd?: string): Call {
  const end = rangeEnd === undefined ? undefined : b(rangeEnd);
  return { kind: "deleteRange", request: newDeleteRangeRequest({ key: b(key), rangeEnd: end, prevKv: true }) };
}

export function txn(compare: Compare[], success: Call[], failure: Call[] = []): Call {
  return { kind: "txn", request: newTxnRequest({ compare, success: success.map(toOp), failure: failure.map(toOp) }) };
}

export function hasValue(key: string, value: string): Compare {
  return isEqual(key, CompareTarget.VALUE, { kind: "value", value: b(value) });
}

export function wasModifiedAt(key: string, revision: number): Compare {
  return isEqual(key, CompareTarget.MOD, { kind: "modRevision", value: revision });
}

function isEqual(key: string, target: CompareTarget, targetUnion: CompareTargetUnion): Compare {
  return newCompare({ key: b(key), target, result: CompareResult.EQUAL, targetUnion });
}

export function grant(ID: bigint, TTL = 60): Call {
  return { kind: "leaseGrant", request: { ID, TTL } };
}

export function revoke(ID: bigint): Call {
  return { kind: "leaseRevoke", request: { ID } };
}

export function compact(revision: number): Call {
  return { kind: "compact", request: { revision, physical: false } };
}

const OPS: Readonly<Partial<Record<Call["kind"], string>>> = {
  range: "requestRange",
  put: "requestPut",
  deleteRange: "requestDeleteRange",
  txn: "requestTxn",
};

function toOp({ kind, request }: Call): RequestOp {
  assert(OPS[kind] !== undefined, "a transaction holds no such operation");
  return { request: { kind: OPS[kind], value: request } } as RequestOp;
}
