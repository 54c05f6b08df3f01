/** Runs the model for the page: it turns real time into model time, and publishes the state after every action. */
import { batch, signal } from "@preact/signals";
import { Cluster } from "./model/cluster.ts";
import { MEMBER_IDS, type MemberId } from "./model/settings.ts";
import { leadersOf, linkKey } from "./model/state.ts";
import { type Action, Timeline } from "./model/timeline.ts";

/** At speed 1 a message takes about half a second. */
const REAL_MS_PER_MODEL_MS = 45;
/**
 * An animation frame counts as at most this long. Otherwise the model would jump ahead after the tab was hidden or
 * busy.
 */
const LONGEST_FRAME_MS = 250;
/** The run begins shortly before the first election timer can run out. */
const HEAD_START_MS = 110;

export class Player {
  /** With this seed the first election has no split vote. */
  #seed = 2;
  #timeline = new Timeline(starter(this.#seed));
  readonly state = signal(this.#cluster.state());
  /** The model's time. It changes in every animation frame, whereas `state` changes only when an event has happened. */
  readonly now = signal(this.#cluster.now);
  /** The index of the current point among the points to which the run can be rewound. */
  readonly position = signal(0);
  readonly lastPosition = signal(0);
  readonly isRunning;
  readonly speed = signal(1);
  readonly selected = signal<MemberId>(1);

  constructor(isRunning: boolean) {
    this.isRunning = signal(isRunning);
  }

  /** Applies a user action. A rewind replays the action, so it must depend on nothing but the cluster. */
  act(action: Action): void {
    this.#timeline.act(action);
    this.#publish();
  }

  run(): void {
    this.isRunning.value = true;
  }

  pause(): void {
    this.isRunning.value = false;
    this.#timeline.mark();
    // Publish the current time, because the paused picture is drawn at `state.now`.
    this.#publish();
  }

  select(id: MemberId): void {
    this.selected.value = id;
  }

  /** Advances the model by one animation frame that took `realMs`. */
  elapse(realMs: number): void {
    const ms = (Math.min(realMs, LONGEST_FRAME_MS) * this.speed.value) / REAL_MS_PER_MODEL_MS;
    if (this.#timeline.pass((cluster) => cluster.advance(ms))) this.#publish();
    else this.now.value = this.#cluster.now;
  }

  /** Runs until the next message arrives, and pauses. Returns false if no member can reach another. */
  step(): boolean {
    const hasStepped = this.#timeline.pass((cluster) => cluster.stepMessage());
    this.pause();
    return hasStepped;
  }

  /** Pauses, and rewinds by one message or action. */
  back(): void {
    this.pause();
    this.seek(this.#timeline.position - 1);
  }

  seek(position: number): void {
    this.isRunning.value = false;
    this.#timeline.seek(position);
    this.#publish();
  }

  /** Sends a put to the leader. If there is no leader, the put goes to the first running member. */
  propose(): void {
    const state = this.state.value;
    const member = leadersOf(state)[0] ?? state.members.find(({ role }) => role !== "stopped");
    const id = member?.id ?? this.selected.value;
    this.act((cluster) => cluster.put(id));
  }

  toggleMember(id: MemberId): void {
    const isStopped = this.state.value.members[id - 1]?.role === "stopped";
    this.act((cluster) => (isStopped ? cluster.restart(id) : cluster.stop(id)));
  }

  toggleLink(a: MemberId, b: MemberId): void {
    const isCut = !this.state.value.cutLinks.has(linkKey(a, b));
    this.act((cluster) => cluster.setLink(a, b, isCut));
  }

  isIsolated(id: MemberId): boolean {
    return MEMBER_IDS.every((peer) => peer === id || this.state.value.cutLinks.has(linkKey(id, peer)));
  }

  toggleIsolation(id: MemberId): void {
    const isCut = !this.isIsolated(id);
    this.act((cluster) => {
      for (const peer of MEMBER_IDS) cluster.setLink(id, peer, isCut);
    });
  }

  startOver(): void {
    this.load(starter(++this.#seed));
  }

  load(start: () => Cluster): void {
    this.#timeline = new Timeline(start);
    this.#publish();
  }

  get #cluster(): Cluster {
    return this.#timeline.cluster;
  }

  #publish(): void {
    batch(() => {
      this.state.value = this.#cluster.state();
      this.now.value = this.#cluster.now;
      this.position.value = this.#timeline.position;
      this.lastPosition.value = this.#timeline.length - 1;
    });
  }
}

function starter(seed: number): () => Cluster {
  return () => {
    const cluster = new Cluster(seed);
    cluster.advance(HEAD_START_MS);
    return cluster;
  };
}
