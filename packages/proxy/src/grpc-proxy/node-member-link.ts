/**
 * The connection to one member, made again whenever it is lost, after longer and longer pauses.
 *
 *     dialling --the member answers--> ready --lost, or it wants no more calls--> pausing --> dialling
 *         `--failed--> pausing --> dialling
 */
import type { GrpcClient } from "@quorate/grpc";

export type DialEvents = {
  /** Calls can be made. */
  readonly onReady: () => void;
  /** The connection is gone, or never came about. */
  readonly onClosed: (why: string) => void;
};

/** Makes a connection. */
export type Dial = (events: DialEvents) => GrpcClient;

export type LinkEvents = {
  readonly onReady: () => void;
  readonly onLost: (why: string) => void;
  /** The first of several tries in a row failed. */
  readonly onUnreachable: (why: string) => void;
};

const FIRST_PAUSE_MS = 20;
const MAX_PAUSE_MS = 2_000;
/** A host that is gone does not answer at all. */
const DIAL_TIMEOUT_MS = 5_000;

export class MemberLink {
  readonly #dial: Dial;
  readonly #events: LinkEvents;
  /** The newest connection. Older ones only end their calls. */
  #current: GrpcClient | undefined;
  #isReady = false;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #isRetired = false;

  constructor(dial: Dial, events: LinkEvents) {
    this.#dial = dial;
    this.#events = events;
    this.#connect();
  }

  /** A connection for one more call; undefined while the member does not answer. */
  take(): GrpcClient | undefined {
    if (!this.#isReady) return undefined;
    if (this.#current?.isClosing === true) this.#lost("it takes no more calls");
    return this.#current;
  }

  /** Makes no more calls. Open ones may end, however long that takes. */
  retire(): void {
    this.#isRetired = true;
    clearTimeout(this.#timer);
    if (this.#isReady) this.#current?.drain();
    else this.#current?.close();
  }

  #connect(): void {
    const client = this.#dial({
      onReady: () => this.#ready(),
      onClosed: (why) => {
        if (this.#current !== client || this.#isRetired) return;
        if (this.#isReady) this.#lost(why);
        else this.#failed(why);
      },
    });
    this.#current = client;
    this.#timer = setTimeout(() => client.close(), DIAL_TIMEOUT_MS).unref();
  }

  #ready(): void {
    clearTimeout(this.#timer);
    this.#isReady = true;
    this.#failures = 0;
    this.#events.onReady();
  }

  #lost(why: string): void {
    this.#isReady = false;
    this.#events.onLost(why);
    this.#connectLater();
  }

  #failed(why: string): void {
    if (this.#failures++ === 0) this.#events.onUnreachable(why);
    this.#connectLater();
  }

  #connectLater(): void {
    this.#current = undefined;
    clearTimeout(this.#timer);
    const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** this.#failures, MAX_PAUSE_MS);
    this.#timer = setTimeout(() => this.#connect(), pauseMs).unref();
  }
}
