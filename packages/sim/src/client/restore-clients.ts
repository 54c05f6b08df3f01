/**
 * The clients of the fault `restore`: a watch, a view, registrations, and contenders for one lock, all on the product's
 * core.
 */
import { fail, type Prng } from "@quorate/base";
import {
  acquireLock,
  ClientCore,
  type ClientError,
  type Hold,
  type KeptKey,
  Mirror,
  operationOf,
  perform,
  persist,
  register,
} from "@quorate/client";
import { encodeUtf8, newWatchCreateRequest } from "@quorate/proto";
import { AttemptLog } from "./attempts.ts";
import { RecordingChannel } from "./channel.ts";
import type { ClientWorld } from "./client-world.ts";
import { prefixed } from "./requests/keys.ts";
import { run, type Script } from "./script.ts";

export const DATA_PREFIX = "data/";
export const LOCK_NAME = "lock";
/** Longer than the fault lasts, so no renewal and no expiry can hide a check that is missing. */
const TTL = 3_000;
const TIMEOUT_MS = 5_000;

export class RestoreClients {
  /** Where connections lead from now on. */
  world: ClientWorld;
  readonly view: Mirror;
  /** Every lock that was acquired, also if it has been released or lost. */
  readonly holds: Hold[] = [];
  /** By their keys, which are also their values. */
  readonly registrations: Map<string, KeptKey> = new Map();
  waiters = 0;
  watchRevision = 0;
  /** The highest term in which a member has accepted the watch. */
  watchTerm = 0;
  watchError: ClientError | undefined;
  readonly #random: Prng;
  readonly #core: ClientCore;
  #cores = 0;

  constructor(world: ClientWorld, random: Prng) {
    this.world = world;
    this.#random = random;
    this.#core = this.connect();
    this.view = new Mirror(this.#core, prefixed(DATA_PREFIX));
    run(this.#follow(), world);
    this.#core.watch(newWatchCreateRequest({ ...prefixed(DATA_PREFIX), startRevision: 1 }), {
      onResponse: ({ created, header }) => {
        if (created) this.watchTerm = Math.max(this.watchTerm, header?.raftTerm ?? 0);
      },
      onEvents: (_events, revision) => {
        this.watchRevision = revision;
      },
      onError: (error) => {
        this.watchError = error;
      },
    });
  }

  get holders(): Hold[] {
    return this.holds.filter(({ session }) => session.isAlive);
  }

  /**
   * A new client.
   * @param worldOf default: that of all clients.
   */
  connect(worldOf: () => ClientWorld = () => this.world): ClientCore {
    const { world } = this;
    const clientId = this.#cores++;
    const host = {
      now: () => world.nowMs,
      after: world.after.bind(world),
      random: this.#random.fork(`core ${clientId}`),
    };
    const attempts = new AttemptLog(world, clientId, { called: 0, answered: 0, unknown: 0 });
    const deps = { attempts, link: { lagMs: 0, stalledUntilMs: 0 }, omitsLeaderHeader: false };
    const options = { endpoints: world.endpoints(), timeoutMs: TIMEOUT_MS, sync: undefined };
    return new ClientCore({ ...options, credentials: { kind: "none" } }, host, (url, onClosed) => {
      return new RecordingChannel({ ...deps, world: worldOf() }, world.memberAt(url) ?? fail("no such host"), onClosed);
    });
  }

  contend(): void {
    this.waiters++;
    run(
      acquireLock(this.#core, { name: encodeUtf8(LOCK_NAME), value: new Uint8Array(0), ttl: TTL }),
      this.world,
      (hold) => {
        this.waiters--;
        this.holds.push(hold);
      },
    );
  }

  register(name: string): void {
    const key = encodeUtf8(name);
    run(register(this.#core, { key, value: key, ttl: TTL }), this.world, (kept) => this.registrations.set(name, kept));
  }

  *#follow(): Script {
    yield* persist(this.#core.host, () => this.view.load());
    yield* perform(operationOf(this.view.follow(() => {})));
  }
}
