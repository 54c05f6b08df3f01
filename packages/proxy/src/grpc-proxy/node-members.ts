/**
 * The members that calls go to, in turn. One that does not answer is left out until it does. A call that finds none waits a little: a member that
 * restarts, or hands over, is back soon.
 */
import { assert } from "@quorate/base";
import { type MemberUrl, textsOf } from "@quorate/flags";
import type { GrpcClient } from "@quorate/grpc";
import type { StructuredLogger } from "@quorate/telemetry";
import { type Dial, MemberLink } from "./node-member-link.ts";

export type MembersDeps = {
  readonly dialOf: (endpoint: MemberUrl) => Dial;
  readonly logger: StructuredLogger;
};

/** Gets a connection, or undefined where no member answered in time. */
type Receive = (client: GrpcClient | undefined) => void;
type Waiting = { readonly tried: ReadonlySet<GrpcClient>; readonly receive: Receive; readonly timer: NodeJS.Timeout };

const PATIENCE_MS = 2_000;
const MAX_WAITING = 10_000;

export class Members {
  readonly #deps: MembersDeps;
  readonly #links = new Map<string, MemberLink>();
  readonly #waiting = new Set<Waiting>();
  #endpoints: readonly MemberUrl[] = [];
  #turns = 0;

  constructor(endpoints: readonly MemberUrl[], deps: MembersDeps) {
    this.#deps = deps;
    this.use(endpoints);
  }

  get endpoints(): readonly MemberUrl[] {
    return this.#endpoints;
  }

  /** Calls go to these from now on. */
  use(endpoints: readonly MemberUrl[]): void {
    assert(endpoints.length > 0, "there are members to pass calls on to");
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
   * The next member that answers. @param tried connections on which the call was refused. @param receive called once, perhaps from within.
   * @returns gives up: `receive` is not called then.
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
    const timer = setTimeout(() => this.#settle(waiting, undefined), PATIENCE_MS);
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
      onUnreachable: (error) => logger.warn("a member does not answer; it is tried again", { ...fields, error }),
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

  /** False where it was served, or had given up. */
  #forget(waiting: Waiting): boolean {
    clearTimeout(waiting.timer);
    return this.#waiting.delete(waiting);
  }
}
