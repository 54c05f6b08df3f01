/**
 * A set of watchers, indexed to find the watchers of a key. Single keys are in a map, and ranges in an interval tree.
 */

import { KeyMap } from "@quorate/base";
import { lowerBound } from "../lower-bound.ts";
import { IntervalTree } from "./interval-tree.ts";
import type { Watcher } from "./watcher.ts";

export class WatcherGroup {
  readonly #byKey = new KeyMap<Set<Watcher>>();
  readonly #ranges: IntervalTree<Set<Watcher>> = new IntervalTree<Set<Watcher>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(watcher: Watcher): void {
    const { range } = watcher;
    let set = range.single ? this.#byKey.get(range.from) : this.#ranges.get(range);
    if (set === undefined) {
      set = new Set<Watcher>();
      if (range.single) this.#byKey.set(range.from, set);
      else this.#ranges.add(range, set);
    }
    set.add(watcher);
    this.#size++;
  }

  delete(watcher: Watcher): void {
    const { range } = watcher;
    const set = range.single ? this.#byKey.get(range.from) : this.#ranges.get(range);
    if (!set?.delete(watcher)) return;
    this.#size--;
    if (set.size > 0) return;
    if (range.single) this.#byKey.delete(range.from);
    else this.#ranges.delete(range);
  }

  /** Calls `visit` with the watchers of each interval that holds `key`. The group must not change meanwhile. */
  visit(key: string, visit: (watchers: ReadonlySet<Watcher>) => void): void {
    const named = this.#byKey.get(key);
    if (named !== undefined) visit(named);
    if (this.#ranges.size > 0) this.#ranges.stab(key, visit);
  }

  /** Returns the watchers that cover any of the keys. It meets each watcher once, however many keys it covers. */
  ofKeys(keys: readonly string[]): Watcher[] {
    const sorted = keys.toSorted();
    const sets = new Set(sorted.flatMap((key) => this.#byKey.get(key) ?? []));
    this.#ranges.visitAll((set, { from, to }) => {
      const first = sorted[lowerBound(sorted.length, (at) => sorted[at]! < from)];
      if (first !== undefined && first < to) sets.add(set);
    });
    return [...sets].flatMap((set) => [...set]);
  }

  *[Symbol.iterator](): IterableIterator<Watcher> {
    for (const set of this.#byKey.values()) yield* set;
    const ranges: Set<Watcher>[] = [];
    this.#ranges.visitAll((set) => ranges.push(set));
    for (const set of ranges) yield* set;
  }
}
