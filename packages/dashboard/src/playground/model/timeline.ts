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
  /** The points to which the run can be rewound. After a rewind, the later points are kept until the run continues. */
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

  /**
   * The number of points to which the run can be rewound. The first point is the start. A point is added when the user
   * acts or pauses, and when a message arrives during `pass`.
   */
  get length(): number {
    return this.#marks.length;
  }

  /** The index of the latest rewind point that the cluster has reached. */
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

  /** Calls `run`, which must only advance the cluster's clock. Any other change would be lost in a rewind. */
  pass<T>(run: (cluster: Cluster) => T): T {
    this.#forgetFuture();
    const { lastArrival } = this.#cluster;
    const result = run(this.#cluster);
    if (this.#cluster.lastArrival !== lastArrival) this.#addMark();
    return result;
  }

  /** Adds a rewind point for the present moment, unless there already is one. */
  mark(): void {
    const [{ events, now }, marked] = [this.#cluster.moment, this.#marks[this.#position]!];
    if (events !== marked.events || now !== marked.now) this.#addMark();
  }

  /** Rewinds to the point with index `position`, if it exists, by replaying the run from its start. */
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
    // Limit the number of rewind points too, because each pause adds a point without an event or an action.
    this.#isTooLong ||= Math.max(mark.events, this.#marks.length) > maxEvents || mark.actions > maxActions;
    if (this.#isTooLong) this.#marks = [];
    this.#position = this.#marks.push(mark) - 1;
  }
}
