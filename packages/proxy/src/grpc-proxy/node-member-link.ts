/**
 * The connection to one member, redialed with exponential backoff whenever it is lost.
 *
 *     dialing --connected--> ready --lost, or GOAWAY--> backoff --> dialing
 *         `--failed--> backoff --> dialing
 */

import type { ConnectionOptions } from "node:tls";
import type { MemberUrl } from "@quorate/flags";
import { GrpcClient, type Turn } from "@quorate/grpc";
import { renewedTls } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Credentials } from "@quorate/tls";
import type { MemberSide } from "./request.ts";

export type DialEvents = {
  /** Calls can be made. */
  readonly onReady: () => void;
  /** The connection was lost, or could not be established. */
  readonly onClosed: (why: string) => void;
};

/** Makes a connection. */
export type Dial = (events: DialEvents) => GrpcClient;

export type LinkEvents = {
  readonly onReady: () => void;
  readonly onLost: (why: string) => void;
  /** The first of a series of attempts failed. */
  readonly onUnreachable: (why: string) => void;
};

const MIN_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 2_000;
/** A host that is down never responds. */
const DIAL_TIMEOUT_MS = 5_000;

export class MemberLink {
  readonly #dial: Dial;
  readonly #events: LinkEvents;
  /** The newest connection. Older ones only finish their calls. */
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

  /** A connection for one more call; undefined while the member is unavailable. */
  take(): GrpcClient | undefined {
    if (!this.#isReady) return undefined;
    if (this.#current?.isClosing === true) this.#lost("it accepts no more calls");
    return this.#current;
  }

  /** Starts no more calls. Open calls may finish, however long that takes. */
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
    const backoffMs = Math.min(MIN_BACKOFF_MS * 2 ** this.#failures, MAX_BACKOFF_MS);
    this.#timer = setTimeout(() => this.#connect(), backoffMs).unref();
  }
}

/** Returns the TLS options for one connection. */
export type MemberCredentials = () => Pick<ConnectionOptions, "cert" | "key" | "ca" | "rejectUnauthorized">;

/** The most that the proxy buffers for each call of a slow client. */
const STREAM_WINDOW_BYTES = 256 * 1024;

export function memberCredentials(side: MemberSide, logger: StructuredLogger): MemberCredentials {
  const source: () => Credentials = side.tls === undefined ? () => ({}) : renewedTls(side.tls, logger).dialling;
  const rejectUnauthorized = !side.skipsVerification;
  return () => ({ ...given(source()), rejectUnauthorized });
}

export function memberDial(
  { pings, maxReceiveBytes }: MemberSide,
  credentials: MemberCredentials,
  turn: Turn,
): (endpoint: MemberUrl) => Dial {
  return ({ host, port, secure }) =>
    (events) =>
      new GrpcClient({
        host,
        port,
        ...(secure ? { tls: credentials() } : {}),
        ...events,
        maxReceiveBytes,
        keepalive: pings,
        limits: { streamWindowBytes: STREAM_WINDOW_BYTES },
        turn,
      });
}

function given({ cert, key, ca }: Credentials): Pick<ConnectionOptions, "cert" | "key" | "ca"> {
  return {
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : { ca }),
  };
}
