/** A client of the product that writes steadily and keeps one lease alive, and reports how that goes. */
import { grantLease, LeaseSession } from "@quorate/client";
import { encodeUtf8, newPutRequest } from "@quorate/proto";
import type { ClientWorld } from "./client-world.ts";
import { EtcdClient } from "./etcd-client.ts";
import { FINISHED } from "./profiles/context.ts";
import { Values } from "./requests/values.ts";
import { ask, run, type Script, sleep, tolerate } from "./script.ts";

const CLIENT_ID = 991;
const KEY = encodeUtf8("zz/canary");
const PAUSE_MS = 500;

export type CanaryOptions = { readonly timeoutMs: number; readonly ttlSeconds: number };

export class Canary {
  /** When its last write succeeded, or else when it started. */
  wroteMs: number;
  /** Its session ended before `stop`. */
  hasLostLease = false;
  readonly #client: EtcdClient;
  #isStopped = false;

  /** Starts at once. */
  constructor(world: ClientWorld, { timeoutMs, ttlSeconds }: CanaryOptions) {
    const counts = { called: 0, answered: 0, unknown: 0 };
    this.#client = new EtcdClient(world, { clientId: CLIENT_ID, timeoutMs, random: world.random(CLIENT_ID), counts });
    this.wroteMs = world.nowMs;
    run(this.#work(ttlSeconds), world);
  }

  stop(): void {
    this.#isStopped = true;
  }

  *#work(ttlSeconds: number): Script {
    const client = this.#client;
    const values = new Values(CLIENT_ID);
    let session: LeaseSession | undefined;
    while (!this.#isStopped) {
      session ??= yield* this.#openSession(ttlSeconds);
      const request = newPutRequest({ key: KEY, value: values.next() });
      if ((yield* ask({ client }, { kind: "put", request })) !== undefined) this.wroteMs = client.host.now();
      yield* sleep({ client }, PAUSE_MS);
    }
    if (session !== undefined) yield* session.close(FINISHED);
  }

  *#openSession(ttlSeconds: number): Script<LeaseSession | undefined> {
    const { core } = this.#client;
    const term = yield* tolerate(grantLease(core, ttlSeconds));
    if (term === undefined) return undefined;
    const session = new LeaseSession(core, term);
    session.ended(() => {
      this.hasLostLease = !this.#isStopped;
    });
    return session;
  }
}
