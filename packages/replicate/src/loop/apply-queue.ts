/**
 * Feeds committed entries and received snapshots to the state machine in order, a few milliseconds at a time.
 *
 * A committed entry waits for the next turn of the event loop, because a transport sends its messages only at the end
 * of a turn. Without that delay, a slow command would hold back the leader's messages to its followers. With the delay,
 * the followers learn of the commit first, and run the command at the same time as the leader. For the same reason, no
 * message is held back to share a later write, as the server does: any command may block the timer that would send it.
 */
import { EntryType, type Message, type Snapshot } from "@quorate/proto";
import type { ReadyParts } from "@quorate/raft";
import type { Host } from "../ports.ts";
import type { Publisher } from "./publisher.ts";

/** After applying commands for this long, the queue yields to the event loop. */
export const SLICE_MS = 5;

type Apply = NonNullable<ReadyParts["apply"]>;

export type ApplyQueueDeps = {
  readonly publisher: Publisher;
  readonly host: Pick<Host, "now" | "nextTurn">;
  /** Reports to raft that a batch is done. */
  readonly respond: (responses: readonly Message[]) => void;
  /**
   * Called whenever the queue stops applying entries and yields to the event loop. If the entries were already waiting
   * at the previous call, `sliceMs` is the time since then, in which the program's other work has run too.
   */
  readonly afterSlice: (sliceMs: number) => void;
  readonly onFailed: (error: unknown) => void;
};

export class ApplyQueue {
  readonly #deps: ApplyQueueDeps;
  /** The batches that wait to be applied. Raft bounds this queue, because it limits the size of unapplied entries. */
  readonly #batches: Apply[] = [];
  /** The number of entries of the first batch that are applied. */
  #position = 0;
  /** Set while the state machine restores a snapshot. This member then votes and appends, but applies nothing. */
  #restoring: Promise<void> | undefined;
  /** The newest snapshot that arrived while another snapshot was being restored. */
  #nextSnapshot: Snapshot | undefined;
  /** When the last slice ended, if it has left entries waiting. */
  #yieldedMs: number | undefined;
  #isScheduled = false;
  #isStopped = false;

  constructor(deps: ApplyQueueDeps, restoring: Promise<void> | undefined) {
    this.#deps = deps;
    this.#pauseFor(restoring);
  }

  get isRestoring(): boolean {
    return this.#restoring !== undefined;
  }

  add(batch: Apply): void {
    this.#batches.push(batch);
    this.wake();
  }

  /** Restores a snapshot from the leader. It covers all waiting entries, so they are dropped. */
  restore(snapshot: Snapshot): void {
    this.#position = 0;
    this.#yieldedMs = undefined;
    for (const { responses } of this.#batches.splice(0)) this.#deps.respond(responses);
    if (this.isRestoring) this.#nextSnapshot = snapshot;
    else this.#pauseFor(this.#deps.publisher.publishSnapshot(snapshot));
  }

  /** Schedules applying for the next turn of the event loop. `afterSlice` is called even if no entries are waiting. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.host.nextTurn(() => {
      this.#isScheduled = false;
      try {
        if (!this.#isStopped && !this.isRestoring) this.#applySlice();
      } catch (error) {
        this.#deps.onFailed(error);
      }
    });
  }

  /** Applies nothing more, and resolves once no snapshot is being restored. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#restoring;
  }

  #applySlice(): void {
    const { publisher, host, respond, afterSlice } = this.#deps;
    const startMs = host.now();
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      publisher.publishEntry(batch.entries[this.#position++]!);
      if (this.#isStopped) return;
      if (this.#position === batch.entries.length) {
        this.#position = 0;
        this.#batches.shift();
        respond(batch.responses);
      }
      // Yield when the time is up, but never before a membership change. The log begins with one such change for each
      // first member, and a replica that had applied only some of them would refuse the other members.
      const next = this.#batches[0]?.entries[this.#position];
      if (host.now() >= startMs + SLICE_MS && next?.type === EntryType.EntryNormal) break;
    }
    if (this.#batches.length > 0) this.wake();
    const endMs = host.now();
    const sliceMs = endMs - (this.#yieldedMs ?? startMs);
    this.#yieldedMs = this.#batches.length > 0 ? endMs : undefined;
    afterSlice(sliceMs);
  }

  #pauseFor(restoring: Promise<void> | undefined): void {
    const resume = (): void => {
      if (this.#isStopped) return;
      const next = this.#nextSnapshot;
      this.#nextSnapshot = undefined;
      this.#pauseFor(next && this.#deps.publisher.publishSnapshot(next));
      this.wake();
    };
    this.#restoring = restoring?.then(resume).catch(this.#deps.onFailed);
  }
}
