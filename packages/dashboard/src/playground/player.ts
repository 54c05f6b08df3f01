/** Runs the model for the page: it turns real time into model time, and publishes the state after every action. */
import { batch, signal } from "@preact/signals";
import { Cluster } from "./model/cluster.ts";
import { MEMBER_IDS, type MemberId } from "./model/settings.ts";
import { leadersOf, linkKey } from "./model/state.ts";

/** At speed 1 a message takes about half a second. */
const REAL_MS_PER_MODEL_MS = 45;
/** A longer frame means that the tab was hidden or busy. The model does not catch up. */
const LONGEST_FRAME_MS = 250;
/** The run begins shortly before the first election timer can run out. */
const HEAD_START_MS = 110;

export class Player {
  /** With this seed the first election has no split vote. */
  #seed = 2;
  #cluster = startCluster(this.#seed);
  readonly state = signal(this.#cluster.state());
  /** Changes in every frame; `state` changes only when something has happened. */
  readonly now = signal(this.#cluster.now);
  readonly isRunning;
  readonly speed = signal(1);
  readonly selected = signal<MemberId>(1);

  constructor(isRunning: boolean) {
    this.isRunning = signal(isRunning);
  }

  act(action: (cluster: Cluster) => void): void {
    action(this.#cluster);
    this.#publish();
  }

  run(): void {
    this.isRunning.value = true;
  }

  pause(): void {
    this.isRunning.value = false;
    // The still picture is drawn at the time of the state.
    this.#publish();
  }

  select(id: MemberId): void {
    this.selected.value = id;
  }

  /** Called for each frame while it runs. */
  elapse(realMs: number): void {
    const ms = (Math.min(realMs, LONGEST_FRAME_MS) * this.speed.value) / REAL_MS_PER_MODEL_MS;
    if (this.#cluster.advance(ms)) this.#publish();
    else this.now.value = this.#cluster.now;
  }

  /** Pauses after the next message. Returns false if none can be sent. */
  step(): boolean {
    const hasStepped = this.#cluster.stepMessage();
    this.pause();
    return hasStepped;
  }

  /** Sends a put to the leader, or without one to the first member that runs. */
  propose(): void {
    const state = this.state.value;
    const member = leadersOf(state)[0] ?? state.members.find(({ role }) => role !== "stopped");
    this.act((cluster) => cluster.put(member?.id ?? this.selected.value));
  }

  toggleMember(id: MemberId): void {
    const isStopped = this.state.value.members[id - 1]?.role === "stopped";
    this.act((cluster) => (isStopped ? cluster.restart(id) : cluster.stop(id)));
  }

  toggleLink(a: MemberId, b: MemberId): void {
    this.act((cluster) => cluster.setLink(a, b, !this.state.value.cutLinks.has(linkKey(a, b))));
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
    this.load(startCluster(++this.#seed));
  }

  load(cluster: Cluster): void {
    this.#cluster = cluster;
    this.#publish();
  }

  #publish(): void {
    batch(() => {
      this.state.value = this.#cluster.state();
      this.now.value = this.#cluster.now;
    });
  }
}

function startCluster(seed: number): Cluster {
  const cluster = new Cluster(seed);
  cluster.advance(HEAD_START_MS);
  return cluster;
}
