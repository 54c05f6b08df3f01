/**
 * Who watches what: restless watchers, who try every kind of watch and change their minds, and one on each member that watches everything from
 * the first revision that is left.
 */
import type { Prng } from "@quorate/base";
import { FilterType, newRangeRequest, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import { drawExponential } from "../world/network-path.ts";
import type { ClientWorld } from "./client-world.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { anyInterval, type KeySpace, prefixed, ZERO } from "./requests/keys.ts";
import { range, run } from "./script.ts";
import { type Interest, newInterest, WatchClient } from "./watch-client.ts";

const MAX_WATCHES = 3;
/** A restless watcher does something after about so long. */
const MEAN_MOOD_MS = 1_500;
const PAST_REVISIONS = 80;
const FUTURE_REVISIONS = 8;
/** Ids that a client chooses itself: few, so that some are taken. */
const OWN_IDS = 5;

export type RestlessOptions = {
  /** For lists. Other watchers share it. */
  readonly client: EtcdClient;
  readonly home: number;
  readonly random: Prng;
  readonly keys: KeySpace;
  /** Chance of a list and a watch from its revision on, as API servers do, instead of a watch alone. */
  readonly listChance: number;
  /** What is listed. */
  readonly listPrefix: string;
};

export class RestlessWatcher {
  readonly #world: ClientWorld;
  readonly #options: RestlessOptions;
  readonly #watch: WatchClient;
  #moods = 0;
  #isStopped = false;
  #isListing = false;

  constructor(world: ClientWorld, options: RestlessOptions) {
    this.#world = world;
    this.#options = options;
    const { home, random } = options;
    this.#watch = new WatchClient(world, {
      home,
      random: random.fork("watch"),
      pick: () => {
        const members = world.members();
        return members.length === 0 ? undefined : random.pick(members);
      },
      replace: () => (this.#isStopped ? undefined : this.#randomInterest(random)),
    });
  }

  get isBusy(): boolean {
    return this.#isListing;
  }

  start(): void {
    this.#begin(this.#options.random.fork("first"));
    this.#plan();
  }

  /** Changes its mind no more: what it watches goes on. */
  stop(): void {
    this.#isStopped = true;
  }

  #plan(): void {
    const random = this.#options.random.fork(`mood ${this.#moods++}`);
    this.#world.after(drawExponential(random, MEAN_MOOD_MS), () => {
      if (this.#isStopped) return;
      this.#act(random);
      this.#plan();
    });
  }

  #act(random: Prng): void {
    const interests = this.#watch.interests;
    const dice = random.below(100);
    if (dice < 35) this.#watch.requestProgress();
    else if (dice < 55 && interests.length > 0) this.#watch.cancel(random.pick(interests));
    else if (dice < 78) {
      if (interests.length < MAX_WATCHES) this.#begin(random);
    } else if (dice < 90) this.#watch.move();
  }

  #begin(random: Prng): void {
    const { listChance, listPrefix } = this.#options;
    if (!random.chance(listChance) || this.#isListing) return this.#watch.add(this.#randomInterest(random));
    const interval = prefixed(listPrefix);
    const request = newRangeRequest({ ...interval, serializable: random.chance(0.3) });
    this.#isListing = true;
    run(range(this.#options, request), this.#world, (response) => {
      this.#isListing = false;
      if (response === undefined) return;
      const startRevision = (response.header?.revision ?? 0) + 1;
      const from = { ...interval, startRevision, prevKv: true, progressNotify: true };
      this.#watch.add(newInterest(newWatchCreateRequest(from)));
    });
  }

  #randomInterest(random: Prng): Interest {
    const { key, rangeEnd } = random.chance(0.3) ? prefixed(this.#options.listPrefix) : this.#anyInterval(random);
    return newInterest(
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
    const known = this.#watch.interests.map(({ position }) => position.next - 1);
    const revision = Math.max(this.#options.client.seen.revision, ...known);
    const dice = random.below(100);
    if (dice < 40) return 0;
    if (dice < 80) return Math.max(1, revision - random.below(PAST_REVISIONS));
    if (dice < 92) return revision + 1 + random.below(FUTURE_REVISIONS);
    return dice < 98 ? 1 : -1;
  }
}

/** One watcher on each member that clients are told of. */
export class MemberWatchers {
  readonly #world: ClientWorld;
  readonly #firstHome: number;
  readonly #maxMembers: number;
  readonly #watches = new Map<bigint, WatchClient>();
  #count = 0;

  /** @param homes numbers that its clients may take. */
  constructor(world: ClientWorld, homes: { readonly first: number; readonly count: number }) {
    this.#world = world;
    this.#firstHome = homes.first;
    this.#maxMembers = homes.count;
  }

  /** Looks again at who is there; to be called now and then. */
  follow(): void {
    const members = this.#world.members();
    for (const member of members) if (!this.#watches.has(member)) this.#add(member);
    for (const [member, watch] of this.#watches) {
      if (members.includes(member)) continue;
      watch.close();
      this.#watches.delete(member);
    }
  }

  /** How far they have come can be asked for, which tells them of progress. */
  requestProgress(): void {
    for (const watch of this.#watches.values()) watch.requestProgress();
  }

  /** Whether the watcher on a member has not come to `revision`. */
  isBehind(member: bigint, revision: number): boolean {
    const interests = this.#watches.get(member)?.interests;
    return interests !== undefined && !interests.some(({ position }) => position.next > revision);
  }

  #add(member: bigint): void {
    if (this.#count >= this.#maxMembers) return;
    const home = this.#firstHome + this.#count++;
    const request = everything();
    const random = this.#world.random(home);
    const watch = new WatchClient(this.#world, {
      home,
      random,
      pick: () => member,
      replace: () => newInterest(request),
    });
    this.#watches.set(member, watch);
    watch.add(newInterest(request));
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
