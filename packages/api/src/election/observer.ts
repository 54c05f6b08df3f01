/**
 * One who observes an election: hears of the leader there is, of what it proclaims, and of the next one. All that one leader proclaims is told, in
 * order; a leader that came and went between two others is not.
 *
 *     read the oldest key --there is one--> tell it, watch it --it is gone--> read again
 *                         --none--> watch the prefix --a put--> tell it, watch that key
 */
import { prefixEnd, type WatchReply, type WatchStream } from "@quorate/mvcc";
import { decodeKeyValue, type LeaderRequest, type LeaderResponse } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import { failCall } from "../call/statuses.ts";
import { failInner } from "../lock/inner-failure.ts";
import type { LockQueue } from "../lock/lock-queue.ts";
import { openWatches } from "../lock/open-watches.ts";
import type { PumpedStream } from "../watch/pump.ts";

export class Observer implements PumpedStream {
  readonly #prefix: Uint8Array;
  readonly #call: Call<LeaderRequest, LeaderResponse>;
  readonly #deps: Pick<LockQueue, "server" | "pump" | "reads">;
  #stream: WatchStream | undefined = undefined;
  /** The stream is of the whole prefix, where nobody leads. */
  #isVacant = false;
  /** The client has enough for now: nothing until it has taken that. */
  #isBlocked = false;

  /** Begins at once. */
  constructor(
    prefix: Uint8Array,
    call: Call<LeaderRequest, LeaderResponse>,
    deps: Pick<LockQueue, "server" | "pump" | "reads">,
  ) {
    this.#prefix = prefix;
    this.#call = call;
    this.#deps = deps;
    call.onCancel = () => this.#unwatch();
    call.onDrain = () => {
      this.#isBlocked = false;
      this.drain();
    };
    this.#look();
  }

  drain(): void {
    const { pump } = this.#deps;
    // Another stream takes its place where the leader changes.
    for (let stream = this.#stream; stream !== undefined; stream = this.#stream) {
      if (stream.queued === 0 || this.#isBlocked || !pump.mayGoOn(this)) break;
      this.#take(stream.take()!);
    }
    const stream = this.#stream;
    if (stream === undefined || !stream.starved || !stream.isLow) return;
    stream.starved = false;
    pump.wake();
  }

  /** The member stops. */
  stop(): void {
    failCall(this.#call, "Stopped");
    this.#unwatch();
  }

  #look(): void {
    const { server, pump, reads } = this.#deps;
    if (pump.isStopped) return this.stop();
    this.#unwatch();
    server.confirmRead((failure) => {
      if (this.#call.isFinished) return;
      if (failure === undefined) return reads.oldest(this.#prefix, this.#call, (found) => this.#begin(found));
      failInner(this.#call, failure === "Stopped" ? failure : "ObserveClosed");
    });
  }

  #begin({ rows, revision }: { readonly rows: readonly Uint8Array[]; readonly revision: number }): void {
    const row = rows[0];
    if (row === undefined) this.#watch(this.#prefix, prefixEnd(this.#prefix), revision + 1);
    else this.#follow(row, revision);
  }

  /** Tells who leads, and watches that key from the next revision on. */
  #follow(row: Uint8Array, revision: number): void {
    this.#tell(row, revision);
    this.#watch(decodeKeyValue(row).key, undefined, revision + 1);
  }

  #take({ created, batch, revision }: WatchReply): void {
    if (created) return;
    // Its history is compacted: what there is now is to be read.
    if (batch === undefined) return this.#look();
    for (const { change } of batch.events) {
      if (change.tombstone) return this.#look();
      // The batch may go on with the next changes of the line: they come again, of this key alone.
      if (this.#isVacant) return this.#follow(change.row, change.main);
      this.#tell(change.row, revision);
    }
  }

  #tell(row: Uint8Array, revision: number): void {
    const { server, pump } = this.#deps;
    const hasRoom = this.#call.write({ header: newHeader(server, revision), kv: decodeKeyValue(row) });
    pump.sent(row.length, 1);
    this.#isBlocked ||= !hasRoom;
  }

  /** @param end of the whole prefix; undefined for one key. */
  #watch(key: Uint8Array, end: Uint8Array | undefined, startRevision: number): void {
    if (this.#call.isFinished) return;
    if (this.#deps.pump.isStopped) return this.stop();
    this.#unwatch();
    this.#deps.pump.add(this);
    this.#isVacant = end !== undefined;
    const watch = { key, rangeEnd: end, startRevision, noPut: false, noDelete: this.#isVacant };
    this.#stream = openWatches([watch], this, this.#deps);
  }

  /** The pump knows an observer only while it watches, so a read that fails or is refused leaves nothing behind. */
  #unwatch(): void {
    this.#deps.pump.delete(this);
    this.#stream?.close();
    this.#stream = undefined;
  }
}
