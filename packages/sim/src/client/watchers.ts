/**
 * The protocol-level watchers. Random watchers try every kind of watch, and keep changing their watches. In addition,
 * one watcher per member watches all keys from the oldest available revision.
 */
import type { Prng } from "@quorate/base";
import { FilterType, newRangeRequest, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import { drawExponential } from "../world/network-path.ts";
import type { ClientWorld } from "./client-world.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { anyInterval, type KeySpace, prefixed, ZERO } from "./requests/keys.ts";
import { range, run } from "./script.ts";
import { newSubscription, type Subscription, WatchClient } from "./watch-client.ts";

const MAX_WATCHES = 3;
/** The mean time between two actions of a random watcher. */
const MEAN_ACTION_MS = 1_500;
const PAST_REVISIONS = 80;
const FUTURE_REVISIONS = 8;
/** Client-chosen watch ids. There are few, so that some collide. */
const OWN_IDS = 5;

export type RandomWatcherOptions = {
  /** For lists. Other watchers share it. */
  readonly client: EtcdClient;
  readonly clientId: number;
  readonly random: Prng;
  readonly keys: KeySpace;
  /** The chance to list first and watch from that revision, as API servers do. */
  readonly listChance: number;
  readonly listPrefix: string;
};

export class RandomWatcher {
  readonly #world: ClientWorld;
  readonly #options: RandomWatcherOptions;
  readonly #watch: WatchClient;
  #actions = 0;
  #isStopped = false;
  #isListing = false;

  constructor(world: ClientWorld, options: RandomWatcherOptions) {
    this.#world = world;
    this.#options = options;
    const { clientId, random } = options;
    this.#watch = new WatchClient(world, {
      clientId,
      random: random.fork("watch"),
      pick: () => {
        const members = world.members();
        return members.length === 0 ? undefined : random.pick(members);
      },
      replace: () => (this.#isStopped ? undefined : this.#randomSubscription(random)),
    });
  }

  get isBusy(): boolean {
    return this.#isListing;
  }

  start(): void {
    this.#begin(this.#options.random.fork("first"));
    this.#schedule();
  }

  /** Takes no more actions. Its watches continue. */
  stop(): void {
    this.#isStopped = true;
  }

  #schedule(): void {
    const random = this.#options.random.fork(`mood ${this.#actions++}`);
    this.#world.after(drawExponential(random, MEAN_ACTION_MS), () => {
      if (this.#isStopped) return;
      this.#act(random);
      this.#schedule();
    });
  }

  #act(random: Prng): void {
    const subscriptions = this.#watch.subscriptions;
    const dice = random.below(100);
    if (dice < 35) this.#watch.requestProgress();
    else if (dice < 55 && subscriptions.length > 0) this.#watch.cancel(random.pick(subscriptions));
    else if (dice < 78) {
      if (subscriptions.length < MAX_WATCHES) this.#begin(random);
    } else if (dice < 90) this.#watch.move();
  }

  #begin(random: Prng): void {
    const { listChance, listPrefix } = this.#options;
    if (!random.chance(listChance) || this.#isListing) return this.#watch.add(this.#randomSubscription(random));
    const interval = prefixed(listPrefix);
    const request = newRangeRequest({ ...interval, serializable: random.chance(0.3) });
    this.#isListing = true;
    run(range(this.#options, request), this.#world, (response) => {
      this.#isListing = false;
      if (response === undefined) return;
      const startRevision = (response.header?.revision ?? 0) + 1;
      const from = { ...interval, startRevision, prevKv: true, progressNotify: true };
      this.#watch.add(newSubscription(newWatchCreateRequest(from)));
    });
  }

  #randomSubscription(random: Prng): Subscription {
    const { key, rangeEnd } = random.chance(0.3) ? prefixed(this.#options.listPrefix) : this.#anyInterval(random);
    return newSubscription(
      newWatchCreateRequest({
        key,
        ...(rangeEnd === undefined ? {} : { rangeEnd }),
        startRevision: this.#startRevision(random),
        progressNotify: random.chance(0.4),
        filters: randomFilters(random),
        prevKv: random.chance(0.4),
        watchId: random.chance(0.2) ? 1 + random.below(OWN_IDS) : 0,
        fragment: random.chance(0.4),
      }),
    );
  }

  #anyInterval(random: Prng): ReturnType<typeof anyInterval> {
    return random.chance(0.2) ? { key: ZERO, rangeEnd: ZERO } : anyInterval(random, this.#options.keys);
  }

  #startRevision(random: Prng): number {
    const known = this.#watch.subscriptions.map(({ position }) => position.next - 1);
    const revision = Math.max(this.#options.client.seen.revision, ...known);
    const dice = random.below(100);
    if (dice < 40) return 0;
    if (dice < 80) return Math.max(1, revision - random.below(PAST_REVISIONS));
    if (dice < 92) return revision + 1 + random.below(FUTURE_REVISIONS);
    return dice < 98 ? 1 : -1;
  }
}

/** One watcher on each member in `world.members()`. */
export class MemberWatchers {
  readonly #world: ClientWorld;
  readonly #firstClientId: number;
  readonly #maxMembers: number;
  readonly #watches = new Map<bigint, WatchClient>();
  #count = 0;

  /** @param clientIds the range of client numbers that the watchers may use. */
  constructor(world: ClientWorld, clientIds: { readonly first: number; readonly count: number }) {
    this.#world = world;
    this.#firstClientId = clientIds.first;
    this.#maxMembers = clientIds.count;
  }

  /** Starts and stops watchers to match the current members. Call it periodically. */
  follow(): void {
    const members = this.#world.members();
    for (const member of members) if (!this.#watches.has(member)) this.#add(member);
    for (const [member, watch] of this.#watches) {
      if (members.includes(member)) continue;
      watch.close();
      this.#watches.delete(member);
    }
  }

  /** Requests a progress notification on every stream, which advances the watches' positions. */
  requestProgress(): void {
    for (const watch of this.#watches.values()) watch.requestProgress();
  }

  /** Whether the watcher on a member has not reached `revision`. */
  isBehind(member: bigint, revision: number): boolean {
    const subscriptions = this.#watches.get(member)?.subscriptions;
    return subscriptions !== undefined && !subscriptions.some(({ position }) => position.next > revision);
  }

  #add(member: bigint): void {
    if (this.#count >= this.#maxMembers) return;
    const clientId = this.#firstClientId + this.#count++;
    const request = everything();
    const random = this.#world.random(clientId);
    const watch = new WatchClient(this.#world, {
      clientId,
      random,
      pick: () => member,
      replace: () => newSubscription(request),
    });
    this.#watches.set(member, watch);
    watch.add(newSubscription(request));
  }
}

function everything(): WatchCreateRequest {
  return newWatchCreateRequest({ key: ZERO, rangeEnd: ZERO, startRevision: 1, progressNotify: true, prevKv: true });
}

function randomFilters(random: Prng): FilterType[] {
  const dice = random.below(100);
  if (dice < 8) return [FilterType.NOPUT];
  return dice < 16 ? [FilterType.NODELETE] : [];
}
