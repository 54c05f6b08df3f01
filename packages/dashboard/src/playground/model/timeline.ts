/**
 * A run of the model that can be rewound. Raft's state cannot be copied, but the model is deterministic: a rewind
 * starts a new cluster and repeats the same actions at the same moments.
 */
import type { Cluster, Moment } from "./cluster.ts";

export type Action = (cluster: Cluster) => void;

/** A point to which the run can be rewound. `actions` is the number of user actions before it. */
type Mark = Moment & { readonly actions: number };

/**
 * Rewinding is disabled beyond these limits, because a replay would take seconds. At normal speed, a run reaches them
 * after some hours.
 */
const LIMITS = { maxEvents: 200_000, maxActions: 10_000 };

export class Timeline {
  readonly #start: () => Cluster;
  readonly #limits: typeof LIMITS;
  readonly #actions: { readonly moment: Moment; readonly action: Action }[] = [];
  /** After a rewind, the later marks and actions stay until the run continues. */
  #marks: Mark[];
  #position = 0;
  #cluster: Cluster;
  #isTooLong = false;

  /** `start` must return a new, identical cluster each time it is called. */
  constructor(start: () => Cluster, limits = LIMITS) {
    this.#start = start;
    this.#limits = limits;
    this.#cluster = start();
    this.#marks = [{ ...this.#cluster.moment, actions: 0 }];
  }

  /** The current cluster. Change it only through `act` and `pass`, or a replay will differ. */
  get cluster(): Cluster {
    return this.#cluster;
  }

  /** The number of marks: the start, each action, and each call of `pass` in which a message arrived. */
  get length(): number {
    return this.#marks.length;
  }

  /** The newest mark that the cluster has reached. */
  get position(): number {
    return this.#position;
  }

  act(action: Action): void {
    this.#forgetFuture();
    this.mark();
    if (!this.#isTooLong) this.#actions.push({ moment: this.#cluster.moment, action });
    action(this.#cluster);
    this.#addMark();
  }

  /** Lets time pass by calling `run`. It must not act on the cluster in any other way, because it is not replayed. */
  pass<T>(run: (cluster: Cluster) => T): T {
    this.#forgetFuture();
    const { lastArrival } = this.#cluster;
    const result = run(this.#cluster);
    if (this.#cluster.lastArrival !== lastArrival) this.#addMark();
    return result;
  }

  /** Marks the present moment, unless it has a mark. */
  mark(): void {
    const [{ events, now }, marked] = [this.#cluster.moment, this.#marks[this.#position]!];
    if (events !== marked.events || now !== marked.now) this.#addMark();
  }

  /** Replays the run from its start up to the mark at `position`, if that mark exists. */
  seek(position: number): void {
    const mark = this.#marks[position];
    if (mark === undefined || this.#isTooLong) return;
    this.#cluster = this.#start();
    for (const { moment, action } of this.#actions.slice(0, mark.actions)) {
      this.#cluster.advanceTo(moment);
      action(this.#cluster);
    }
    this.#cluster.advanceTo(mark);
    this.#position = position;
  }

  #forgetFuture(): void {
    this.#marks.length = this.#position + 1;
    this.#actions.length = this.#marks[this.#position]!.actions;
  }

  #addMark(): void {
    const mark = { ...this.#cluster.moment, actions: this.#actions.length };
    const { maxEvents, maxActions } = this.#limits;
    // The marks are limited too, because pausing adds a mark without an event or an action.
    this.#isTooLong ||= Math.max(mark.events, this.#marks.length) > maxEvents || mark.actions > maxActions;
    if (this.#isTooLong) this.#marks = [];
    this.#position = this.#marks.push(mark) - 1;
  }
}
