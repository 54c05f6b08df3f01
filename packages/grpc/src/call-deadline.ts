/**
 * The deadline of a call on the server. It lasts as long as the stream, because the response of a finished call may
 * still be queued for a client that never reads it.
 *
 * The call ends at the deadline. Its stream stays open if the status waits behind unread data, or if half a message
 * has been sent. Only a reset frees such a stream, but grpc-go reports a reset inside a message as "unexpected EOF".
 * So the reset waits until the client's own timer has had time to report DeadlineExceeded. That timer cannot run while
 * the client's process is paused, so the wait begins only when the client has responded to a ping.
 */
import type { CallContext, Exchange } from "./call-context.ts";
import type { Deadline } from "./deadlines.ts";
import { KEEPALIVE_PING } from "./http2/connection.ts";
import { ErrorCode } from "./http2/frame.ts";
import type { Stream } from "./http2/stream.ts";

export const RESET_DELAY_MS = 1_000;
/** The stream of a client that stays silent for this long after the deadline is reset anyway. */
export const MAX_SILENCE_MS = 30_000;

type Expiring = { expire(): void };

export class CallDeadline implements Deadline {
  dueAtMs: number;
  next: Deadline | undefined = undefined;
  previous: Deadline | undefined = undefined;
  slot = -1;
  /** It is undefined once the call has expired, and only the reset remains. */
  #call: Expiring | undefined;
  /** When the call expired. It is set only while the client has sent nothing since then. */
  #silentSinceMs: number | undefined = undefined;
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
    if (this.#call !== undefined) this.#expire(this.#call);
    else if (this.#silentSinceMs !== undefined) this.#awaitClient(this.#silentSinceMs);
    else this.#context.connection.cancel(this.#stream, ErrorCode.Cancel);
  }

  #expire(call: Expiring): void {
    const { connection, now } = this.#context;
    call.expire();
    this.#call = undefined;
    if (this.#stream.isClosed) return;
    this.#silentSinceMs = now();
    if (connection.pings.beginProbe()) connection.sender.ping(KEEPALIVE_PING, 0, false);
    this.#continueAfter(now());
  }

  #awaitClient(silentSinceMs: number): void {
    const { connection, now } = this.#context;
    const hasResponded = connection.pings.lastReadAtMs >= silentSinceMs;
    if (hasResponded || now() - silentSinceMs >= MAX_SILENCE_MS) this.#silentSinceMs = undefined;
    this.#continueAfter(hasResponded ? connection.pings.lastReadAtMs : now());
  }

  #continueAfter(fromMs: number): void {
    this.dueAtMs = fromMs + RESET_DELAY_MS;
    this.#context.deadlines.add(this);
  }
}
