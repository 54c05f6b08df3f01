/**
 * A call of the JSON gateway that has an idempotency key. A browser sends a request again if a reused connection
 * breaks before the response, and the page cannot see that. So a write with a key runs once, even if its client
 * disconnects, and each repeat gets its outcome.
 *
 * The key is a parameter of the `Accept` header. etcd's CORS rules refuse a header of its own, and a query parameter
 * would cost a preflight request for each write, because browsers cache preflights by URL.
 */
import type { ServedMethod } from "@quorate/api";
import { concatBytes, crc32c } from "@quorate/base";
import { StatusCode } from "@quorate/grpc";
import type { RequestHead } from "@quorate/http";
import { traitsOf } from "@quorate/proto";
import { HttpCall, type HttpCallOptions, type ResponseWriter } from "../calls/http-call.ts";
import type { Outcome, WriteMemory } from "./write-memory.ts";

const KEY = /;\s*idempotency-key=([\w-]{1,64})\s*(?:[;,]|$)/;
const MAX_RESPONSE_BYTES = 64 * 1024;
/** Clients treat the code `Unknown` as a write that may have been applied. */
const TOO_LARGE: Outcome = {
  code: StatusCode.Unknown,
  message: "this request is a repeat, and the response to the first request was too large to keep",
};
/** These failures have no effect, so they are not kept. Otherwise a caller without a login could fill the memory. */
const REFUSALS: readonly StatusCode[] = [
  StatusCode.Unauthenticated,
  StatusCode.PermissionDenied,
  StatusCode.InvalidArgument,
];

/** Whether a call of these methods writes depends on its request. With a key, it is treated as a write. */
const MAY_WRITE = /\/(Txn|Alarm|Downgrade)$/;

/**
 * Returns the key of a request that may write. The Lock and Election services, whose paths begin with `/v3`, ignore a
 * key, because their calls must end when the client disconnects.
 */
export function idempotencyKeyOf(header: RequestHead["header"], { definition }: ServedMethod): string | undefined {
  const { path } = definition;
  const key = KEY.exec(header("accept") ?? "")?.[1];
  if (key === undefined || path.startsWith("/v3")) return undefined;
  return traitsOf(path)?.kind === "write" || MAY_WRITE.test(path) ? key : undefined;
}

export type KeyedCallOptions = HttpCallOptions & { readonly key: string; readonly memory: WriteMemory };

/** It stands between the call and the response's writer, so that it can record the outcome. */
export class KeyedCall implements ResponseWriter {
  readonly call: HttpCall;
  onDrain: () => void = () => {};
  readonly #writer: ResponseWriter;
  readonly #memory: WriteMemory;
  /** The write's ID in the memory. It is set only from the start of a first call until its outcome is known. */
  #id: string | undefined;
  #response: Uint8Array[] = [];
  #isClientGone = false;

  constructor(method: ServedMethod, writer: ResponseWriter, options: KeyedCallOptions) {
    this.#writer = writer;
    this.#memory = options.memory;
    writer.onDrain = () => this.onDrain();
    this.call = new HttpCall(this.#runningOnce(method, options), this, options);
  }

  /** Replaces `call.over`. A write that is still running continues, because a repeat may need its outcome. */
  over(): void {
    this.#isClientGone = true;
    if (this.#id === undefined) this.call.over();
    else this.onDrain();
  }

  readonly message = (bytes: Uint8Array): void => {
    this.begin(bytes.length);
    this.more(bytes);
  };

  readonly end = (code: StatusCode, message: string): void => {
    this.#settle(code === StatusCode.OK ? concatBytes(this.#response) : { code, message }, !REFUSALS.includes(code));
    if (!this.#isClientGone) this.#writer.end(code, message);
  };

  readonly queuedBytes = (): number => (this.#isClientGone ? 0 : this.#writer.queuedBytes());

  get isFull(): boolean {
    return !this.#isClientGone && this.#writer.isFull;
  }

  started(): void {
    this.#writer.started();
  }

  begin(byteLength: number): void {
    if (byteLength > MAX_RESPONSE_BYTES) this.#settle(TOO_LARGE, true);
    if (!this.#isClientGone) this.#writer.begin(byteLength);
  }

  more(bytes: Uint8Array): void {
    if (this.#id !== undefined) this.#response.push(bytes);
    if (!this.#isClientGone) this.#writer.more(bytes);
  }

  drained(): void {
    this.#writer.drained();
  }

  drop(): void {
    this.#writer.drop();
  }

  /** Returns a copy of `method` that passes a write to its service only if the memory does not know the write. */
  #runningOnce({ definition, onRequest }: ServedMethod, { key, client }: KeyedCallOptions): ServedMethod {
    let checksum = 0;
    const decodeRequest = (json: Uint8Array): unknown => {
      checksum = crc32c(json);
      return definition.decodeRequest(json);
    };
    return {
      definition: { ...definition, decodeRequest },
      onCall: undefined,
      onRequest: (request, call) => {
        // The token is part of the ID, so that no caller gets the response to another user's write.
        const id = [key, checksum, definition.path, client.credentials.token].join(" ");
        if (this.#begins(id)) onRequest?.(request, call);
      },
    };
  }

  /** Returns true if this is the first call with this ID. Otherwise the call ends with the first call's outcome. */
  #begins(id: string): boolean {
    const { call } = this;
    call.onCancel = this.#memory.follow(id, (outcome) => {
      if (!(outcome instanceof Uint8Array)) return call.refuse(outcome.code, outcome.message);
      call.writeBytes(outcome);
      call.end();
    });
    if (call.onCancel !== undefined) return false;
    this.#memory.begin(id);
    this.#id = id;
    return true;
  }

  #settle(outcome: Outcome, isKept: boolean): void {
    const id = this.#id;
    if (id === undefined) return;
    this.#id = undefined;
    this.#response = [];
    this.#memory.end(id, outcome, isKept);
    if (this.#isClientGone) this.call.over();
  }
}
