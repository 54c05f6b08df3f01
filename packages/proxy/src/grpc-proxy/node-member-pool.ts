/**
 * Distributes calls round-robin over the available members. If there is none, a call waits briefly, because a member
 * that restarts or transfers leadership is back soon.
 */
import { assert } from "@quorate/base";
import { type MemberUrl, textsOf } from "@quorate/flags";
import type { GrpcClient } from "@quorate/grpc";
import type { StructuredLogger } from "@quorate/telemetry";
import { type Dial, MemberLink } from "./node-member-link.ts";

export type MemberPoolDeps = {
  readonly dialOf: (endpoint: MemberUrl) => Dial;
  readonly logger: StructuredLogger;
};

/** Receives a connection, or undefined if no member became available in time. */
type Receive = (client: GrpcClient | undefined) => void;
type Waiting = { readonly tried: ReadonlySet<GrpcClient>; readonly receive: Receive; readonly timer: NodeJS.Timeout };

const MAX_WAIT_MS = 2_000;
const MAX_WAITING = 10_000;

export class MemberPool {
  readonly #deps: MemberPoolDeps;
  readonly #links = new Map<string, MemberLink>();
  readonly #waiting = new Set<Waiting>();
  #endpoints: readonly MemberUrl[] = [];
  #turns = 0;

  constructor(endpoints: readonly MemberUrl[], deps: MemberPoolDeps) {
    this.#deps = deps;
    this.use(endpoints);
  }

  get endpoints(): readonly MemberUrl[] {
    return this.#endpoints;
  }

  /** Replaces the endpoints. */
  use(endpoints: readonly MemberUrl[]): void {
    assert(endpoints.length > 0, "there is an endpoint");
    this.#endpoints = endpoints;
    const wanted = new Set(textsOf(endpoints));
    for (const [text, link] of this.#links) {
      if (wanted.has(text)) continue;
      this.#links.delete(text);
      link.retire();
    }
    for (const endpoint of endpoints) {
      if (!this.#links.has(endpoint.text)) this.#links.set(endpoint.text, this.#link(endpoint));
    }
  }

  /**
   * Picks the next available connection that is not in `tried`, and calls `receive` once, possibly synchronously.
   * Returns a function that cancels the wait; `receive` is not called then.
   */
  next(tried: ReadonlySet<GrpcClient>, receive: Receive): () => void {
    const client = this.#choose(tried);
    if (client !== undefined) {
      receive(client);
      return () => {};
    }
    if (this.#waiting.size >= MAX_WAITING) {
      receive(undefined);
      return () => {};
    }
    const timer = setTimeout(() => this.#settle(waiting, undefined), MAX_WAIT_MS);
    const waiting: Waiting = { tried, receive, timer };
    this.#waiting.add(waiting);
    return () => this.#forget(waiting);
  }

  #choose(tried: ReadonlySet<GrpcClient>): GrpcClient | undefined {
    const links = [...this.#links.values()];
    const turn = this.#turns++;
    for (let i = 0; i < links.length; i++) {
      const client = links[(turn + i) % links.length]?.take();
      if (client !== undefined && !tried.has(client)) return client;
    }
    return undefined;
  }

  #link(endpoint: MemberUrl): MemberLink {
    const { dialOf, logger } = this.#deps;
    const fields = { endpoint: endpoint.text };
    return new MemberLink(dialOf(endpoint), {
      onReady: () => {
        logger.info("connected to a member", fields);
        this.#serveWaiting();
      },
      onLost: (error) => logger.warn("lost the connection to a member", { ...fields, error }),
      onUnreachable: (error) => logger.warn("a member is unreachable; retrying", { ...fields, error }),
    });
  }

  #serveWaiting(): void {
    for (const waiting of [...this.#waiting]) {
      const client = this.#choose(waiting.tried);
      if (client !== undefined) this.#settle(waiting, client);
    }
  }

  #settle(waiting: Waiting, client: GrpcClient | undefined): void {
    if (this.#forget(waiting)) waiting.receive(client);
  }

  /** False if the call was already served or cancelled. */
  #forget(waiting: Waiting): boolean {
    clearTimeout(waiting.timer);
    return this.#waiting.delete(waiting);
  }
}
