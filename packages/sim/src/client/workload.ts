/**
 * All clients of one run. A client's number depends only on its role and position, so removing clients from a plan does
 * not change the others.
 *
 *     1..   clients of the profile      301..  random watchers (protocol level)
 *     201.. clients of services         751..  watchers of all keys, one on each member (protocol level)
 *     501.. followers
 */
import { assert } from "@quorate/base";
import { persistentCall } from "@quorate/client";
import { encodeUtf8, KVService, newRangeRequest } from "@quorate/proto";
import { QUEUE_NAME, REGISTRY_PREFIX, WORKER } from "../history/recipe-call.ts";
import { isRecipe, type Profile, type WorkloadOptions } from "../plan/plan.ts";
import type { Counts } from "./attempts.ts";
import type { ClientWorld, Workload } from "./client-world.ts";
import { EtcdClient } from "./etcd-client.ts";
import { Follower } from "./follower.ts";
import { ProfileClient } from "./profile-client.ts";
import { bankOf, bankTurn } from "./profiles/bank.ts";
import type { ClientContext, CreateTurn } from "./profiles/context.ts";
import { hotKeyTurn } from "./profiles/hot-key.ts";
import { queueTurns } from "./profiles/job-queue.ts";
import { kubernetesTurn, REGISTRY } from "./profiles/kubernetes.ts";
import { leaseStormTurn } from "./profiles/lease-storm.ts";
import { lockTurn } from "./profiles/lock.ts";
import { registrationTurns } from "./profiles/registration.ts";
import { SEMAPHORE, semaphoreTurns } from "./profiles/semaphore.ts";
import { uniformTurn } from "./profiles/uniform.ts";
import { UTILITIES_PREFIX, utilitiesTurn } from "./profiles/utilities.ts";
import { workerTurns } from "./profiles/worker.ts";
import { newKeySpace } from "./requests/keys.ts";
import { Leases } from "./requests/leases.ts";
import { Values } from "./requests/values.ts";
import { run, tolerate } from "./script.ts";
import { adminTurn, SERVICE_USER, userTurn } from "./services/auth-clients.ts";
import { candidateTurn, lockerTurn, observerTurn } from "./services/queue-clients.ts";
import { MemberWatchers, RandomWatcher } from "./watchers.ts";

const MAX_CLIENTS = 200;
const FIRST_WATCHER = 301;
const FIRST_FOLLOWER = 501;
/** One in this many clients sends no `hasleader`. Never a follower, whose watch depends on it. */
const LEADERLESS_EVERY = 3;
/** This many random watchers share one follower, and list through its client. */
const WATCHERS_PER_FOLLOWER = 3;
const MEMBER_WATCHERS = { first: 751, count: 200 };
const FOLLOW_MS = 1_000;
/** The key prefix of random requests. */
const PREFIX = "k/";

/** Called once in a run: the clients of some profiles share what they know. */
function turnsOf({ profile, users = 0 }: WorkloadOptions): CreateTurn {
  const turns: Readonly<Record<Profile, CreateTurn>> = {
    uniform: uniformTurn,
    hotKey: hotKeyTurn,
    bank: bankTurn,
    lock: lockTurn,
    kubernetes: kubernetesTurn,
    leaseStorm: leaseStormTurn,
    registration: registrationTurns(),
    semaphore: semaphoreTurns(),
    queue: queueTurns(),
    worker: workerTurns(),
    utilities: utilitiesTurn,
  };
  return (ctx, options) => {
    if (users > 0 && isRecipe(profile)) ctx.client.reconnectAs(SERVICE_USER.name, SERVICE_USER.password);
    return turns[profile](ctx, options);
  };
}

/** A kind of client. `meanGapMs` is the pause between its turns, for each operation of the last turn. */
type Role = { readonly createTurn: CreateTurn; readonly meanGapMs: number };

const MAX_OF_A_SERVICE = 9;

/** The clients that run in addition to the profile's, by their numbers. */
function serviceClients({ users = 0, lockers = 0, candidates = 0 }: WorkloadOptions): (readonly [number, Role])[] {
  const group = (first: number, count: number, createTurn: CreateTurn, meanGapMs: number) => {
    assert(count <= MAX_OF_A_SERVICE, "clients have distinct numbers");
    return Array.from({ length: count }, (_, i) => [first + i, { createTurn, meanGapMs }] as const);
  };
  return [
    ...group(201, Math.min(1, users), adminTurn, 600),
    ...group(211, users, userTurn, 300),
    ...group(221, lockers, lockerTurn, 500),
    ...group(231, candidates, candidateTurn, 500),
    ...group(241, Math.min(2, candidates), observerTurn, 1_000),
  ];
}

/** The prefix that watchers follow in each profile. */
const WATCHED: Readonly<Record<Profile, (options: WorkloadOptions) => string>> = {
  uniform: () => PREFIX,
  hotKey: () => "hot/",
  bank: (options) => bankOf(options).prefix,
  lock: () => "lock/",
  kubernetes: () => REGISTRY,
  leaseStorm: () => PREFIX,
  registration: () => REGISTRY_PREFIX,
  semaphore: () => `${SEMAPHORE}/`,
  queue: () => `${QUEUE_NAME}/`,
  worker: () => `${WORKER.queue}/`,
  utilities: () => UTILITIES_PREFIX,
};

/** Creates the clients for `options`. Nothing happens before `start`. */
export function createWorkload(world: ClientWorld, options: WorkloadOptions): Workload {
  return new Clients(world, options);
}

class Clients implements Workload {
  readonly counts: Counts = { called: 0, answered: 0, unknown: 0 };
  readonly #world: ClientWorld;
  readonly #options: WorkloadOptions;
  readonly #clients: readonly ProfileClient[];
  readonly #followers: readonly Follower[];
  readonly #watchers: readonly RandomWatcher[];
  readonly #memberWatchers: MemberWatchers;
  readonly #etcdClients: EtcdClient[] = [];
  /** The clients whose last read is pending; undefined before it is sent. */
  #stuck: Set<EtcdClient> | undefined;
  #isStopping = false;

  constructor(world: ClientWorld, options: WorkloadOptions) {
    assert(
      options.clients <= MAX_CLIENTS && options.watchers <= MAX_CLIENTS,
      "the ranges of client numbers do not overlap",
    );
    assert(options.rate > 0, "the request rate is positive");
    this.#world = world;
    this.#options = options;
    const ofProfile = { createTurn: turnsOf(options), meanGapMs: (1_000 * options.clients) / options.rate };
    this.#clients = [
      ...Array.from({ length: options.clients }, (_, i) => this.#newClient(1 + i, ofProfile)),
      ...serviceClients(options).map(([clientId, role]) => this.#newClient(clientId, role)),
    ];
    const followers = Math.ceil(options.watchers / WATCHERS_PER_FOLLOWER);
    this.#followers = Array.from({ length: followers }, (_, i) => this.#newFollower(FIRST_FOLLOWER + i));
    this.#watchers = Array.from({ length: options.watchers }, (_, i) =>
      this.#newWatcher(FIRST_WATCHER + i, this.#followers[Math.floor(i / WATCHERS_PER_FOLLOWER)]!.client),
    );
    this.#memberWatchers = new MemberWatchers(world, MEMBER_WATCHERS);
  }

  get isIdle(): boolean {
    return this.#clients.every(({ isIdle }) => isIdle) && this.#watchers.every(({ isBusy }) => !isBusy);
  }

  isWatchBehind(member: bigint, revision: number): boolean {
    return this.#memberWatchers.isBehind(member, revision);
  }

  findStuck(revision: number): string | undefined {
    this.#stuck ??= this.#readEverywhere();
    const [stuck] = this.#stuck;
    if (stuck !== undefined) return `client ${stuck.clientId} gets no response`;
    return this.#followers.map((follower) => follower.findBehind(revision)).find((behind) => behind !== undefined);
  }

  start(): void {
    for (const follower of this.#followers) follower.start();
    for (const client of this.#clients) client.start();
    for (const watcher of this.#watchers) watcher.start();
    this.#follow();
  }

  stop(): void {
    this.#isStopping = true;
    for (const follower of this.#followers) follower.stop();
    for (const watcher of this.#watchers) watcher.stop();
  }

  #readEverywhere(): Set<EtcdClient> {
    const pending = new Set(this.#etcdClients);
    for (const client of this.#etcdClients) {
      const read = persistentCall(client.core, KVService.range, newRangeRequest({ key: encodeUtf8(PREFIX) }));
      run(tolerate(read), this.#world, () => pending.delete(client));
    }
    return pending;
  }

  /** Continues after `stop`, because members may still join and watches must still catch up. */
  #follow(): void {
    this.#memberWatchers.follow();
    this.#memberWatchers.requestProgress();
    this.#world.after(FOLLOW_MS, () => this.#follow());
  }

  #newClient(clientId: number, { createTurn, meanGapMs }: Role): ProfileClient {
    const { profile, keys, maxOperations } = this.#options;
    const values = new Values(clientId);
    const client = this.#newEtcdClient(clientId);
    const ctx: ClientContext = {
      world: this.#world,
      client,
      inputs: {
        keys: newKeySpace(PREFIX, keys),
        values,
        leases: new Leases(clientId),
        seen: client.seen,
        hasOpenDeletes: profile === "uniform",
      },
      isStopping: () => this.#isStopping,
    };
    const turn = createTurn(ctx, this.#options);
    return new ProfileClient(ctx, turn, { random: this.#world.random(clientId), meanGapMs, maxOperations });
  }

  #newFollower(clientId: number): Follower {
    const prefix = WATCHED[this.#options.profile](this.#options);
    return new Follower(this.#world, {
      client: this.#newEtcdClient(clientId),
      random: this.#world.random(clientId),
      prefix,
    });
  }

  #newWatcher(clientId: number, client: EtcdClient): RandomWatcher {
    const { profile, keys } = this.#options;
    return new RandomWatcher(this.#world, {
      client,
      clientId,
      random: this.#world.random(clientId),
      keys: newKeySpace(PREFIX, keys),
      listChance: profile === "kubernetes" ? 0.7 : 0.15,
      listPrefix: WATCHED[profile](this.#options),
    });
  }

  #newEtcdClient(clientId: number): EtcdClient {
    const { timeoutMs } = this.#options;
    const random = this.#world.random(clientId).fork("core");
    const omitsLeaderHeader = clientId % LEADERLESS_EVERY === 0 && clientId < FIRST_FOLLOWER;
    const client = new EtcdClient(this.#world, { clientId, timeoutMs, random, counts: this.counts, omitsLeaderHeader });
    this.#etcdClients.push(client);
    return client;
  }
}
