/**
 * The deadline of a call on the server. It lasts as long as the stream, because the response of a finished call may
 * still be queued for a client that never reads it.
 *
 * The call ends at the deadline. Its stream stays open if the status waits behind unread data, or if half a message
 * has been sent. Only a reset frees such a stream, but grpc-go reports a reset inside a message as "unexpected EOF".
 * So the reset waits until the client's own timer has had time to report DeadlineExceeded.
 */
import type { CallContext, Exchange } from "./call-context.ts";
import type { Deadline } from "./deadlines.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";

export const RESET_DELAY_MS = 1_000;

type Expiring = { expire(): void };

export class CallDeadline implements Deadline {
  dueAtMs: number;
  next: Deadline | undefined = undefined;
  previous: Deadline | undefined = undefined;
  slot = -1;
  /** It is undefined once the call has expired, and only the reset remains. */
  #call: Expiring | undefined;
  readonly #stream: Stream<Exchange>;
  readonly #context: CallContext;

  constructor(timeoutMs: number, call: Expiring, stream: Stream<Exchange>, context: CallContext) {
    this.dueAtMs = context.now() + timeoutMs;
    this.#call = call;
    this.#stream = stream;
    this.#context = context;
    context.deadlines.add(this);
  }

  onDue(): void {
    const { connection, deadlines, now } = this.#context;
    if (this.#call === undefined) return connection.cancel(this.#stream, ErrorCode.Cancel);
    this.#call.expire();
    this.#call = undefined;
    if (this.#stream.isClosed) return;
    this.dueAtMs = now() + RESET_DELAY_MS;
    deadlines.add(this);
  }
}
