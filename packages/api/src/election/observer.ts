/**
 * Serves one Observe stream. The stream reports the current leader, and then each value that this leader proclaims, in
 * order. When the leader's key is deleted, the stream moves on to the next leader. A short-lived leader may be skipped.
 *
 *     read the oldest key --found--> send it, watch it --deleted--> read again
 *                         --none--> watch the prefix --a put--> send it, watch that key
 */
import { type KeyRange, keyRange, prefixEnd, type WatchReply, type WatchStream } from "@quorate/mvcc";
import { decodeKeyValue, type KeyValue, type LeaderRequest, type LeaderResponse } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import { failCall } from "../call/statuses.ts";
import { failInner } from "../lock/inner-failure.ts";
import type { LockQueue } from "../lock/lock-queue.ts";
import { openWatches } from "../lock/open-watches.ts";
import type { KeyReader } from "../watch/access-sweep.ts";
import type { PumpedStream } from "../watch/pump.ts";
import { ReadAccess } from "../watch/read-access.ts";

export class Observer implements PumpedStream, KeyReader {
  /** It is undefined until the first read, which checks the caller like any other read. */
  access: ReadAccess | undefined = undefined;
  readonly watches = 1;
  readonly #prefix: Uint8Array;
  readonly #range: KeyRange;
  readonly #call: Call<LeaderRequest, LeaderResponse>;
  readonly #deps: Pick<LockQueue, "server" | "pump" | "reads">;
  #stream: WatchStream | undefined = undefined;
  /** True while the election has no leader. The stream then watches the whole prefix. */
  #isVacant = false;
  /** Backpressure: nothing is sent until the call has drained. */
  #isBlocked = false;

  /** Starts observing immediately. */
  constructor(
    prefix: Uint8Array,
    call: Call<LeaderRequest, LeaderResponse>,
    deps: Pick<LockQueue, "server" | "pump" | "reads">,
  ) {
    this.#prefix = prefix;
    this.#range = keyRange(prefix, prefixEnd(prefix));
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
    // Read `#stream` again in each iteration, because `#take` replaces it when the election's leader changes.
    for (let stream = this.#stream; stream !== undefined; stream = this.#stream) {
      if (stream.queued === 0 || this.#isBlocked || !pump.maySend(this)) break;
      if (!this.#mayRead) return pump.accessSweep.request();
      this.#take(stream.take()!);
    }
    const stream = this.#stream;
    if (stream === undefined || !stream.starved || !stream.isLow) return;
    stream.starved = false;
    pump.wake();
  }

  /** Fails the call because the member is stopping. */
  stop(): void {
    failCall(this.#call, "Stopped");
    this.#unwatch();
  }

  ranges(): Iterable<KeyRange> {
    return [this.#range];
  }

  withdraw(): void {
    failCall(this.#call, "AccessWithdrawn");
    this.#unwatch();
  }

  get #mayRead(): boolean {
    return this.access?.permits(this.#range) !== false;
  }

  #look(): void {
    const { server, pump, reads } = this.#deps;
    if (pump.isStopped) return this.stop();
    this.#unwatch();
    server.confirmRead((failure) => {
      if (this.#call.isFinished) return;
      if (failure !== undefined) return failInner(this.#call, failure === "Stopped" ? failure : "ObserveClosed");
      reads.oldest(this.#prefix, this.#call, (found) => this.#begin(found), this.access !== undefined);
    });
  }

  #begin({ rows, revision }: { readonly rows: readonly Uint8Array[]; readonly revision: number }): void {
    const row = rows[0];
    this.access ??= new ReadAccess(this.#deps.server, this.#call.client);
    // This check comes first, because it also updates `hasNewPassword`.
    const mayRead = this.#mayRead;
    if (this.access.hasNewPassword) failInner(this.#call, "AuthOldRevision");
    else if (row === undefined) this.#watch(this.#prefix, prefixEnd(this.#prefix), revision + 1);
    else if (mayRead) this.#follow(row, revision);
    else this.#holdBack(decodeKeyValue(row));
  }

  /** Turns the leader's value into an event, which waits like any other until the caller may read it. */
  #holdBack({ key, modRevision }: KeyValue): void {
    this.#watch(key, undefined, modRevision);
  }

  /** Sends the leader, and watches its key from the next revision on. */
  #follow(row: Uint8Array, revision: number): void {
    this.#send(row, revision);
    this.#watch(decodeKeyValue(row).key, undefined, revision + 1);
  }

  #take({ created, batch, revision }: WatchReply): void {
    if (created) return;
    // The watch was compacted: read the current leader instead.
    if (batch === undefined) return this.#look();
    for (const { change } of batch.events) {
      if (change.tombstone) return this.#look();
      // The rest of the batch is dropped: the new watch delivers this key's events again.
      if (this.#isVacant) return this.#follow(change.row, change.main);
      this.#send(change.row, revision);
    }
  }

  #send(row: Uint8Array, revision: number): void {
    const { server, pump } = this.#deps;
    const hasRoom = this.#call.write({ header: newHeader(server, revision), kv: decodeKeyValue(row) });
    pump.sent(row.length, 1);
    this.#isBlocked ||= !hasRoom;
  }

  /** @param end the range end of the prefix, or undefined to watch a single key. */
  #watch(key: Uint8Array, end: Uint8Array | undefined, startRevision: number): void {
    if (this.#call.isFinished) return;
    if (this.#deps.pump.isStopped) return this.stop();
    this.#unwatch();
    this.#deps.pump.add(this);
    this.#deps.pump.accessSweep.add(this);
    this.#isVacant = end !== undefined;
    const watch = { key, rangeEnd: end, startRevision, noPut: false, noDelete: this.#isVacant };
    this.#stream = openWatches([watch], this, this.#deps);
  }

  /** Closes the watch and unregisters from the `WatchPump`, so that nothing leaks if the next read fails. */
  #unwatch(): void {
    this.#deps.pump.delete(this);
    this.#deps.pump.accessSweep.delete(this);
    this.#stream?.close();
    this.#stream = undefined;
  }
}
