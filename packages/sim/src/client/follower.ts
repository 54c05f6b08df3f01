/**
 * A user of the client's resuming watch and of its view, on one prefix. It records what they show, across all streams
 * and members. It falls behind on purpose, so that compactions overtake it.
 */
import { latin1FromBytes, type Prng } from "@quorate/base";
import { attempt, DONE, Mirror, operationOf, persist, race, type StreamControl, Waiters } from "@quorate/client";
import { type Event, EventType, type KeyValue, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import { ANY_MEMBER, type Listing, type WatchDelivery, type WatchRecord } from "../history/history.ts";
import { drawExponential } from "../world/network-path.ts";
import type { ClientWorld } from "./client-world.ts";
import type { EtcdClient } from "./etcd-client.ts";
import { prefixed } from "./requests/keys.ts";
import { run, type Script, sleep } from "./script.ts";
import { STREAM_STRIDE } from "./watch-client.ts";

const MEAN_CALM_MS = 4_000;
const MAX_BEHIND_MS = 6_000;
const PROGRESS_INTERVAL_MS = 1_000;

export type FollowerOptions = { readonly client: EtcdClient; readonly random: Prng; readonly prefix: string };

export class Follower {
  readonly client: EtcdClient;
  readonly #world: ClientWorld;
  readonly #random: Prng;
  readonly #range: Pick<Listing, "key" | "rangeEnd">;
  readonly #viewSuspended = new Waiters();
  /** The range according to the changes that the view has reported. */
  readonly #copy = new Map<string, KeyValue>();
  #watch: StreamControl | undefined;
  #watches = 0;
  #watchRevision = 0;
  #viewRevision = 0;
  #isStopped = false;

  constructor(world: ClientWorld, { client, random, prefix }: FollowerOptions) {
    this.client = client;
    this.#world = world;
    this.#random = random;
    this.#range = prefixed(prefix);
  }

  start(): void {
    const random = this.#random;
    const startRevision = random.below(2);
    this.#startWatch(newWatchCreateRequest({ ...this.#range, startRevision, prevKv: random.chance(0.5) }));
    run(this.#view(), this.#world);
    run(this.#fallBehind(), this.#world);
  }

  /** Stops falling behind. The watch and the view continue. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Describes the watch or the view if it has not reached `revision`. */
  findBehind(revision: number): string | undefined {
    const behind = this.#watchRevision < revision ? "watch" : this.#viewRevision < revision ? "view" : undefined;
    return behind && `the ${behind} of client ${this.client.clientId} has not reached revision ${revision}`;
  }

  #startWatch(request: WatchCreateRequest): void {
    const { history } = this.#world;
    const { clientId: client, core } = this.client;
    const deliveries: WatchDelivery[] = [];
    const place = { client, member: ANY_MEMBER, stream: client * STREAM_STRIDE + this.#watches++, watchId: 0 };
    const record: WatchRecord = { ...place, request, created: history.now(), resumes: undefined, deliveries };
    history.watch(record);
    this.#watch = core.watch(request, {
      progressIntervalMs: PROGRESS_INTERVAL_MS,
      onConnected: (revision) => {
        if (deliveries.length > 0) return;
        deliveries.push({ kind: "created", at: history.now(), revision });
        this.#watchRevision = revision;
      },
      onEvents: (events, revision) => {
        const at = history.now();
        deliveries.push(
          events.length > 0 ? { kind: "events", at, revision, events } : { kind: "progress", at, revision },
        );
        this.#watchRevision = revision;
      },
      onError: ({ compactRevision = 0, message: reason }) => {
        deliveries.push({ kind: "canceled", at: history.now(), compactRevision, reason });
        if (compactRevision > 0) this.#startWatch({ ...request, startRevision: compactRevision });
      },
    });
  }

  *#view(): Script {
    const { core, host } = this.client;
    const mirror = new Mirror(core, this.#range);
    const onChanges = (events: readonly Event[]): void => this.#viewChanged(mirror, events);
    onChanges(yield* persist(host, () => mirror.load()));
    for (;;) {
      const { error } = yield* attempt(race(operationOf(mirror.follow(onChanges)), this.#viewSuspended.next));
      if (error !== undefined) throw error;
      yield* sleep(this, this.#random.below(MAX_BEHIND_MS));
    }
  }

  #viewChanged(mirror: Mirror, events: readonly Event[]): void {
    for (const { type, kv } of events) {
      if (type === EventType.DELETE) this.#copy.delete(latin1FromBytes(kv!.key));
      else this.#copy.set(latin1FromBytes(kv!.key), kv!);
    }
    const { history } = this.#world;
    const { revision } = mirror;
    const listing = { client: this.client.clientId, ...this.#range, revision, at: history.now() };
    history.listing({ ...listing, source: "view", rows: mirror.rows() });
    history.listing({
      ...listing,
      source: "changes",
      rows: [...this.#copy.keys()].sort().map((key) => this.#copy.get(key)!),
    });
    this.#viewRevision = revision;
  }

  *#fallBehind(): Script {
    const random = this.#random;
    for (;;) {
      yield* sleep(this, drawExponential(random, MEAN_CALM_MS));
      if (this.#isStopped) return;
      const dice = random.below(100);
      const ms = random.below(MAX_BEHIND_MS);
      if (dice < 50) this.#viewSuspended.wake(DONE);
      else if (dice < 70) this.client.link.stalledUntilMs = this.#world.nowMs + ms;
      else {
        this.#watch?.pause();
        yield* sleep(this, ms);
        this.#watch?.resume();
      }
    }
  }
}
