/** Passes appends to a log as a host does, with one callback per append. */
import type { Snapshot } from "@quorate/proto";
import { type Append, AppendLine } from "@quorate/raft";
import type { SimLog } from "../sim-log.ts";

export class AppendTo {
  readonly #log: SimLog;
  readonly #line: AppendLine;
  readonly #done = new Map<Append, () => void>();

  constructor(log: SimLog) {
    this.#log = log;
    this.#line = new AppendLine(log, (append) => this.#done.get(append)?.());
  }

  append(append: Append, done: () => void): void {
    this.#done.set(append, done);
    this.#line.add(append);
  }

  /** Saves a local snapshot once the entries that it covers are durable. */
  saveSnapshot(snapshot: Snapshot, done: () => void): void {
    this.#line.whenDurable(() => this.#log.saveSnapshot(snapshot, done));
  }

  close(done: () => void): void {
    this.#line.whenDurable(() => this.#log.close(done));
  }
}
