/**
 * A namespace shows only the keys under a prefix. The prefix is added to the keys in requests, and stripped from the
 * keys in responses. This file implements both the client's `namespace` and the gRPC proxy's `--namespace`.
 */

import { prefixEnd } from "@quorate/base";
import {
  type Compare,
  ElectionService,
  type Event,
  type KeyValue,
  KVService,
  type LeaderKey,
  LeaseService,
  LockService,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
  type WatchCreateRequest,
  WatchService,
} from "@quorate/proto";
import { orLowestKey } from "../bytes.ts";
import type { RequestOptions } from "./calls/call.ts";
import type { RpcMethod } from "./ports.ts";
import type { Interval } from "./requests.ts";
import type { Rpc } from "./rpc.ts";
import type { Operation } from "./task.ts";

/** Rewrites the messages of one method. */
export type Translation<Req = unknown, Res = unknown> = {
  readonly request: (request: Req) => Req;
  readonly response: (response: Res) => Res;
};

/**
 * `isAbsolute` marks a request or comparison whose keys are already complete, so that namespaces add no prefix. The
 * response to such a request must contain no keys, because the namespace would still strip them.
 */
export type MaybeAbsolute<Request> = Request & { readonly isAbsolute?: true };

/** Wraps `rpc` so that its calls and watches work within the namespace `prefix`. */
export function inNamespace(rpc: Rpc, prefix: Uint8Array): Rpc {
  if (prefix.length === 0) return rpc;
  const space = new Namespace(prefix);
  const translations = clientTranslations(space);
  return {
    host: rpc.host,
    history: rpc.history,
    timeoutMs: rpc.timeoutMs,
    root: rpc.root,
    call: <Req, Res>(method: RpcMethod<Req, Res>, request: Req, options?: RequestOptions): Operation<Res> => {
      const translation = translations.get(method.path) as Translation<Req, Res> | undefined;
      if (translation === undefined) return rpc.call(method, request, options);
      const call = rpc.call(method, translation.request(request), options);
      return (done) =>
        call((result) => done(result.error === undefined ? { value: translation.response(result.value) } : result));
    },
    watch: (request, listener) =>
      rpc.watch(space.watchIn(request), {
        ...listener,
        onEvents: (events, revision) => listener.onEvents(events.map(space.eventOut), revision),
      }),
  };
}

/** Returns the translation for each method that carries keys, indexed by the method's path. */
export function translationsInto(prefix: Uint8Array): ReadonlyMap<string, Translation> {
  const space = new Namespace(prefix);
  return new Map([...clientTranslations(space), ...lockTranslations(space)]);
}

function clientTranslations(space: Namespace): ReadonlyMap<string, Translation> {
  const kv = KVService;
  return new Map([
    translation(kv.range, space.interval, space.rangeOut),
    translation(kv.rangeStream, space.interval, (response) => {
      const { rangeResponse } = response;
      return { ...response, rangeResponse: rangeResponse && space.rangeOut(rangeResponse) };
    }),
    translation(kv.put, space.keyIn, space.prevOut),
    translation(kv.deleteRange, space.interval, space.prevsOut),
    translation(kv.txn, space.txnIn, space.txnOut),
    translation(
      WatchService.watch,
      ({ requestUnion: request }) => ({
        requestUnion: request?.kind === "createRequest" ? { ...request, value: space.watchIn(request.value) } : request,
      }),
      (response) => ({ ...response, events: response.events.map(space.eventOut) }),
    ),
    translation(LeaseService.leaseTimeToLive, same, (response) => ({
      ...response,
      keys: response.keys.filter(space.holds).map(space.strip),
    })),
  ]);
}

/** Only the proxy uses the Lock and Election services, so a bundle of the client leaves these out. */
function lockTranslations(space: Namespace): ReadonlyMap<string, Translation> {
  const [lock, election] = [LockService, ElectionService];
  return new Map([
    translation(lock.lock, space.nameIn, space.keyOut),
    translation(lock.unlock, space.keyIn, same),
    translation(election.campaign, space.nameIn, (response) => ({
      ...response,
      leader: response.leader && space.keyOut({ ...response.leader, name: space.strip(response.leader.name) }),
    })),
    translation(election.proclaim, space.leaderIn, same),
    translation(election.resign, space.leaderIn, same),
    translation(election.leader, space.nameIn, space.leaderOut),
    translation(election.observe, space.nameIn, space.leaderOut),
  ]);
}

function same<T>(message: T): T {
  return message;
}

function translation<Req, Res>(
  method: RpcMethod<Req, Res>,
  request: (request: Req) => Req,
  response: (response: Res) => Res,
): readonly [string, Translation] {
  return [method.path, { request, response } as Translation];
}

class Namespace {
  readonly #prefix: Uint8Array;
  /** The exclusive end of the namespace. */
  readonly #end: Uint8Array;

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
    this.#end = prefixEnd(prefix);
  }

  readonly holds = (key: Uint8Array): boolean => this.#prefix.every((byte, i) => key[i] === byte);
  readonly strip = (key: Uint8Array): Uint8Array => key.subarray(this.#prefix.length);

  /** An empty key stays empty, so that the member rejects it. */
  readonly keyIn = <T extends { readonly key: Uint8Array }>(request: T): T => ({
    ...request,
    key: request.key.length === 0 ? request.key : this.#add(request.key),
  });

  readonly nameIn = <T extends { readonly name: Uint8Array }>(request: T): T => ({
    ...request,
    name: this.#add(request.name),
  });

  readonly interval = <T extends Interval>(request: T): T => ({
    ...this.keyIn(request),
    rangeEnd: this.#endIn(request.rangeEnd),
  });

  /** A watch without a key starts at the lowest key. */
  readonly watchIn = (request: WatchCreateRequest): WatchCreateRequest => ({
    ...request,
    key: this.#add(orLowestKey(request.key)),
    rangeEnd: this.#endIn(request.rangeEnd) ?? request.rangeEnd,
  });

  readonly txnIn = ({ compare, success, failure }: TxnRequest): TxnRequest => ({
    compare: compare.map((one: MaybeAbsolute<Compare>) => (one.isAbsolute === true ? one : this.interval(one))),
    success: success.map(this.#opIn),
    failure: failure.map(this.#opIn),
  });

  readonly leaderIn = <T extends { readonly leader: LeaderKey | undefined }>(request: T): T => ({
    ...request,
    leader: request.leader && this.keyIn(this.nameIn(request.leader)),
  });

  readonly keyOut = <T extends { readonly key: Uint8Array }>(message: T): T => ({
    ...message,
    key: this.strip(message.key),
  });

  readonly rowOut = (row: KeyValue | undefined): KeyValue | undefined => row && this.keyOut(row);

  readonly eventOut = (event: Event): Event => ({ ...this.prevOut(event), kv: this.rowOut(event.kv) });

  readonly rangeOut = (response: RangeResponse): RangeResponse => ({
    ...response,
    kvs: response.kvs.map(this.keyOut),
  });

  readonly prevOut = <T extends { readonly prevKv: KeyValue | undefined }>(message: T): T => ({
    ...message,
    prevKv: this.rowOut(message.prevKv),
  });

  readonly prevsOut = <T extends { readonly prevKvs: readonly KeyValue[] }>(message: T): T => ({
    ...message,
    prevKvs: message.prevKvs.map(this.keyOut),
  });

  readonly leaderOut = <T extends { readonly kv: KeyValue | undefined }>(message: T): T => ({
    ...message,
    kv: this.rowOut(message.kv),
  });

  readonly txnOut = (response: TxnResponse): TxnResponse => ({
    ...response,
    responses: response.responses.map(this.#opOut),
  });

  readonly #opIn = ({ request }: RequestOp): RequestOp => {
    if ((request?.value as MaybeAbsolute<object> | undefined)?.isAbsolute === true) return { request };
    switch (request?.kind) {
      case "requestRange":
        return { request: { ...request, value: this.interval<RangeRequest>(request.value) } };
      case "requestPut":
        return { request: { ...request, value: this.keyIn(request.value) } };
      case "requestDeleteRange":
        return { request: { ...request, value: this.interval(request.value) } };
      case "requestTxn":
        return { request: { ...request, value: this.txnIn(request.value) } };
      default:
        return { request };
    }
  };

  readonly #opOut = ({ response }: ResponseOp): ResponseOp => {
    switch (response?.kind) {
      case "responseRange":
        return { response: { ...response, value: this.rangeOut(response.value) } };
      case "responsePut":
        return { response: { ...response, value: this.prevOut(response.value) } };
      case "responseDeleteRange":
        return { response: { ...response, value: this.prevsOut(response.value) } };
      case "responseTxn":
        return { response: { ...response, value: this.txnOut(response.value) } };
      default:
        return { response };
    }
  };

  #endIn(end: Uint8Array | undefined): Uint8Array | undefined {
    if (end === undefined || end.length === 0) return end;
    return end.length === 1 && end[0] === 0 ? this.#end : this.#add(end);
  }

  #add(key: Uint8Array): Uint8Array {
    const whole = new Uint8Array(this.#prefix.length + key.length);
    whole.set(this.#prefix);
    whole.set(key, this.#prefix.length);
    return whole;
  }
}
