/**
 * Waits until the waiter's key is the oldest key under a prefix. Each waiter watches only its own key and the next
 * older key, so releasing a lock wakes only one waiter. After each watch event, the waiter reads the order of the keys
 * from the store again. So it does not matter if a snapshot or a compaction hides some events.
 *
 *     look --an older key exists--> watch it and the waiter's key --either is deleted--> look
 *          --none--> confirm with a read index --> first
 *          --the waiter's key is gone--> lost
 */
import { latin1FromBytes } from "@quorate/base";
import type { RangeOutcome } from "@quorate/machine";
import type { WatchStream } from "@quorate/mvcc";
import { decodeKeyValue } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { PumpedStream, WatchPump } from "../watch/pump.ts";
import type { CreationReads } from "./creation-reads.ts";
import { openWatches } from "./open-watches.ts";

/** The position of a waiter's key in the queue of a lock or election. */
export type Place = {
  /** The prefix of all keys of the queue. */
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  /** The key's create revision. */
  readonly created: number;
  /** The store's revision when the key was created or found; also used in response headers. */
  readonly revision: number;
  /** The next older key in the queue at `revision`, if it is known. */
  readonly older: Uint8Array | undefined;
};

export type Waited =
  /** The waiter's key is now the oldest. `revision` is the store's current revision, for the response header. */
  | { readonly kind: "first"; readonly revision: number }
  /** The waiter's key is gone: its lease ended, or it was deleted. */
  | { readonly kind: "lost" }
  | { readonly kind: "failed"; readonly code: ServiceErrorCode };

export type WaitDeps = { readonly server: EtcdServer; readonly pump: WatchPump; readonly reads: CreationReads };

export class OlderKeysWait<Req, Res> implements PumpedStream {
  readonly #place: Place;
  readonly #call: Call<Req, Res>;
  readonly #deps: WaitDeps;
  readonly #done: (waited: Waited) => void;
  #stream: WatchStream | undefined = undefined;
  #isOver = false;

  /** Starts at once. `done` is called once, and never after `close`. */
  constructor(place: Place, call: Call<Req, Res>, deps: WaitDeps, done: (waited: Waited) => void) {
    this.#place = place;
    this.#call = call;
    this.#deps = deps;
    this.#done = done;
    deps.pump.add(this);
    if (place.older === undefined) this.#look();
    else this.#watch(place.older, place.revision);
  }

  /** Handles the events of the watched keys. */
  drain(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    let hasEvents = false;
    while (stream.queued > 0) hasEvents = !stream.take()!.created || hasEvents;
    if (hasEvents) this.#look();
  }

  /** Fails the wait because the member is stopping. */
  stop(): void {
    this.#finish({ kind: "failed", code: "Stopped" });
  }

  /** Cancels the wait. */
  close(): void {
    this.#isOver = true;
    this.#unwatch();
    this.#deps.pump.delete(this);
  }

  #look(): void {
    this.#unwatch();
    this.#deps.reads.nextOlder(this.#place, this.#call, (outcome) => this.#onRead(outcome));
  }

  #onRead({ rows, revision }: RangeOutcome): void {
    if (this.#isOver) return;
    const older = rows[0];
    if (!this.#keyExists) this.#finish({ kind: "lost" });
    else if (older === undefined) this.#confirm();
    else this.#watch(decodeKeyValue(older).key, revision);
  }

  /**
   * Confirms with a read index that the waiter is first. This member may lag, and the waiter's key may be gone already.
   */
  #confirm(): void {
    const { server } = this.#deps;
    server.confirmRead((failure) => {
      if (this.#isOver) return;
      if (failure !== undefined) this.#finish({ kind: "failed", code: failure });
      else if (!this.#keyExists) this.#finish({ kind: "lost" });
      else this.#finish({ kind: "first", revision: server.machine.parts.store.currentRev });
    });
  }

  get #keyExists(): boolean {
    const { key, created } = this.#place;
    return this.#deps.server.machine.parts.store.index.get(latin1FromBytes(key))?.created === created;
  }

  /**
   * Watches for the deletion of the next older key or of the waiter's own key.
   * @param seen a revision at which both keys existed.
   */
  #watch(older: Uint8Array, seen: number): void {
    const deletions = { rangeEnd: undefined, startRevision: seen + 1, noPut: true, noDelete: false };
    const keys = [older, this.#place.key];
    this.#stream = openWatches(
      keys.map((key) => ({ ...deletions, key })),
      this,
      this.#deps,
    );
  }

  #unwatch(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }

  #finish(waited: Waited): void {
    if (this.#isOver) return;
    this.close();
    this.#done(waited);
  }
}
