/**
 * A client of the product behind a slow link. It keeps a lease alive while it writes values, watches them and
 * reads them back, and reports whatever fails. Its timeout and its TTL are what a user would choose for that link.
 */
import { attempt, type ClientError, delay, type Operation, openSession, operationOf, race } from "@quorate/client";
import { encodeUtf8, newPutRequest, newRangeRequest, newWatchCreateRequest } from "@quorate/proto";
import type { SlowLinks } from "../plan/plan.ts";
import { Bandwidth } from "../world/bandwidth.ts";
import type { ClientWorld } from "./client-world.ts";
import { EtcdClient } from "./etcd-client.ts";
import { FINISHED } from "./profiles/context.ts";
import { Values } from "./requests/values.ts";
import { run, type Script, sleep } from "./script.ts";

const CLIENT_ID = 993;
const KEY = encodeUtf8("zz/distant");
const PAUSE_MS = 1_000;
const MS = 1_000;

export type DistantClientOptions = {
  readonly slow: SlowLinks;
  readonly peerDelayMs: number;
  readonly electionMs: number;
  readonly onFailure: (what: "write" | "read" | "watch" | "lease", why: string) => void;
};

export class DistantClient {
  isDone = false;
  readonly #options: DistantClientOptions;
  readonly #client: EtcdClient;
  readonly #values = new Values(CLIENT_ID);
  #isStopping = false;

  /** Starts at once. */
  constructor(world: ClientWorld, options: DistantClientOptions) {
    const { distantDelayMs: delayMs, distantBytesPerSecond: rate, valueBytes } = options.slow;
    // The first call also waits for the handshakes, and perhaps for a second dial.
    const timeoutMs = 10_000 + 2 * options.electionMs + 10 * delayMs + (2 * valueBytes * MS) / rate;
    const counts = { called: 0, answered: 0, unknown: 0 };
    this.#options = options;
    this.#client = new EtcdClient(world, { clientId: CLIENT_ID, timeoutMs, random: world.random(CLIENT_ID), counts });
    this.#client.link.distant = { delayMs, up: new Bandwidth(world, rate), down: new Bandwidth(world, rate) };
    run(this.#work(), world, () => {
      this.#client.restart();
      this.isDone = true;
    });
  }

  /** It finishes its current round, and does at least one. */
  stop(): void {
    this.#isStopping = true;
  }

  *#work(): Script {
    const { slow, peerDelayMs, onFailure } = this.#options;
    const client = this.#client;
    // A renewal takes a round trip to a member, and up to three from there.
    const ttl = Math.max(3, Math.ceil((4 * 2 * (slow.distantDelayMs + 3 * peerDelayMs)) / MS));
    const opened = yield* attempt(operationOf(openSession(client.core, ttl)));
    if (opened.error !== undefined) onFailure("lease", opened.error.message);
    const session = opened.error === undefined ? opened.value : undefined;
    session?.ended(({ error }) => error !== FINISHED && onFailure("lease", String(error?.message)));
    for (let round = 0; round === 0 || !this.#isStopping; round++) {
      // Every member and every checker handles a large value, so later ones are small.
      yield* this.#round(round === 0 ? slow.valueBytes : 0);
      yield* sleep({ client }, PAUSE_MS);
    }
    if (session !== undefined) yield* session.close(FINISHED);
  }

  *#round(bytes: number): Script {
    const { onFailure } = this.#options;
    const client = this.#client;
    const value = this.#values.next("x".repeat(bytes));
    const put = yield* client.ask({ kind: "put", request: newPutRequest({ key: KEY, value }) });
    if (put.error !== undefined) return onFailure("write", put.error.message);
    const event = this.#event(put.value.response.header?.revision ?? 0);
    const watched = yield* attempt(race<true | undefined>(event, delay(client.host, client.core.timeoutMs)));
    if (watched.error !== undefined || watched.value !== true) onFailure("watch", watched.error?.message ?? "no event");
    const read = yield* client.ask({ kind: "range", request: newRangeRequest({ key: KEY }) });
    if (read.error !== undefined) onFailure("read", read.error.message);
  }

  /** Ends when the event of that revision has arrived, or another client has compacted it. */
  #event(startRevision: number): Operation<true> {
    return (done) => {
      const watch = this.#client.core.watch(newWatchCreateRequest({ key: KEY, startRevision }), {
        onEvents: () => done({ value: true }),
        onError: (error: ClientError) => done(error.code === "Compacted" ? { value: true } : { error }),
      });
      return () => watch.close();
    };
  }
}
