/**
 * Simulated time, disks and network for replicas. A replica can be killed between any two steps; the writes
 * that its disk had not acknowledged may then be lost.
 */

import type { Cancel, Prng } from "@quorate/base";
import type { Message } from "@quorate/proto";
import { recover } from "../backup/recover.ts";
import { restore } from "../backup/restore.ts";
import { LIMITS, type Limits } from "../limits.ts";
import { type MemoryNetwork, memoryNetwork, memoryStorage } from "../memory.ts";
import type { RecoverOptions, RecoveryReport, RestoreOptions } from "../offline.ts";
import type { Host, OpenStorage, OpenTransport, Receiver, StateStore } from "../ports.ts";
import type { Replica, ReplicaOptions, SnapshotPoint } from "../replica.ts";
import { openReplica } from "../running/open-replica.ts";

const WAIT_MS = 20;
const MAX_WAITS = 600_000 / WAIT_MS;

type Timer = { at: number; readonly everyMs: number | undefined; readonly wake: () => void };
type Write = { readonly what: string; readonly save: () => Promise<void>; readonly done: () => void };

/** One run of one replica, until it is killed. */
class Run {
  readonly timers = new Set<Timer>();
  readonly turns: (() => void)[] = [];
  readonly writes: Write[] = [];
  receiver: Receiver | undefined;
  isStalled = false;
}

/** A state of at least this size is stored separately from its snapshot. */
const MIN_STATE_BYTES = 200;

export class Disk {
  readonly open: OpenStorage;
  readonly states: Map<number, readonly Uint8Array[]> = new Map();
  /** Opens the disk for `restore` or `recover`. Writes complete at once. */
  readonly offline: OpenStorage;

  constructor(open: OpenStorage = memoryStorage()) {
    this.open = open;
    this.offline = storageOn(this, (_what, save) => save());
  }
}

export class World {
  readonly network: MemoryNetwork = memoryNetwork();
  /** The disk of each replica. Delete an entry to wipe that disk. */
  readonly disks: Map<number, Disk> = new Map();
  /** Replaces a message in transit, or drops it by returning undefined. */
  filter: (message: Message) => Message | undefined = (message) => message;
  limits: Limits = LIMITS;
  readonly #prng: Prng;
  readonly #runs = new Map<number, Run>();
  readonly #exclusive: (() => Promise<void>)[] = [];
  #nowMs = 0;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Starts a replica on the disk that it had before. */
  start<Result, Command = Uint8Array>(
    options: Omit<ReplicaOptions<Result, Command>, "storage" | "transport">,
  ): Promise<Replica<Result, Command>> {
    const { id } = options;
    const run = new Run();
    this.#runs.set(id, run);
    const disk = this.disks.get(id) ?? this.#newDisk(id);
    const storage = storageOn(disk, (what, save) => new Promise((done) => void run.writes.push({ what, save, done })));
    return openReplica({ ...options, storage, transport: this.#transportOf(run) }, this.#hostOf(run));
  }

  /** Gives the replica a new disk, with the backup on it. */
  restore(options: Omit<RestoreOptions, "storage">): Promise<SnapshotPoint> {
    return restore({ ...options, storage: this.#newDisk(options.id).offline }, this.#hostOf(new Run()));
  }

  /** Gives the replica a new disk, with the survivor's data on it. */
  recover<Result, Command = Uint8Array>(
    options: Omit<RecoverOptions<Result, Command>, "storage">,
  ): Promise<RecoveryReport> {
    const host = { ...this.#hostOf(new Run()), nextTurn: (wake: () => void) => wake() };
    return recover({ ...options, storage: this.#newDisk(options.id).offline }, host);
  }

  /** Runs work that takes real time. Such work runs one item at a time, and all replicas are paused meanwhile. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => void this.#exclusive.push(() => work().then(resolve, reject)));
  }

  /** Advances the clock within a turn, as slow code does. */
  spend(ms: number): void {
    this.#nowMs += ms;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Resolves after `ms` of simulated time, unless that replica is killed first. */
  sleep(id: number, ms: number): Promise<void> {
    return new Promise((wake) => void this.#hostOf(this.#run(id)).after(ms, wake));
  }

  /** Reports to the others that nothing listens at this replica's address. */
  reportDown(id: number): void {
    for (const [other, { receiver }] of this.#runs) if (other !== id) receiver?.reportDown?.(BigInt(id));
  }

  /** Stops the replica. A random prefix of its pending writes reaches the disk. */
  async kill(id: number): Promise<void> {
    const run = this.#runs.get(id);
    this.#runs.delete(id);
    if (run === undefined) return;
    run.timers.clear();
    for (const { save } of run.writes.slice(0, this.#prng.below(run.writes.length + 1))) await save();
  }

  /** Stalls the replica's disk: writes complete only through `write`. */
  stall(id: number): void {
    this.#run(id).isStalled = true;
  }

  /** Ends a stall. */
  resume(id: number): void {
    this.#run(id).isStalled = false;
  }

  /** Completes the oldest pending write of this disk, and returns its kind. */
  async write(id: number): Promise<string | undefined> {
    const write = await this.#write(this.#run(id));
    await this.#settle();
    return write?.what;
  }

  /** Advances the clock, and runs the timers and `nextTurn` callbacks that are due. */
  async pass(ms: number): Promise<void> {
    this.#nowMs += ms;
    for (const { timers } of this.#runs.values()) for (const timer of timers) this.#fire(timers, timer);
    await this.#settle();
    // Disks are slow: only a random prefix of the pending writes completes now.
    for (const run of this.#runs.values()) {
      if (run.isStalled) continue;
      for (let n = this.#prng.below(run.writes.length + 2); n > 0; n--) await this.#write(run);
    }
    await this.#settle();
  }

  /** Advances the clock until `promise` settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    for (let n = 0; !isSettled; n++) {
      if (n > MAX_WAITS) throw new Error("timed out after ten simulated minutes");
      await this.pass(WAIT_MS);
    }
    return promise;
  }

  #newDisk(id: number): Disk {
    const disk = new Disk();
    this.disks.set(id, disk);
    return disk;
  }

  #run(id: number): Run {
    const run = this.#runs.get(id);
    if (run === undefined) throw new Error(`replica ${id} is not running`);
    return run;
  }

  async #write({ writes }: Run): Promise<Write | undefined> {
    const write = writes.shift();
    await write?.save();
    write?.done();
    return write;
  }

  /** Runs the replicas' `nextTurn` callbacks until all replicas are idle. */
  async #settle(): Promise<void> {
    for (let isBusy = true; isBusy;) {
      await realTurn();
      const work = this.#exclusive.shift();
      if (work !== undefined) {
        await work();
        continue;
      }
      const due = [...this.#runs.values()].flatMap(({ turns }) => turns.splice(0));
      isBusy = due.length > 0;
      for (const turn of due) turn();
    }
  }

  #fire(timers: Set<Timer>, timer: Timer): void {
    if (timer.at > this.#nowMs) return;
    if (timer.everyMs === undefined) timers.delete(timer);
    else timer.at = this.#nowMs + timer.everyMs;
    timer.wake();
  }

  #transportOf(run: Run): OpenTransport {
    return async (self, receiver) => {
      run.receiver = receiver;
      const transport = await this.network.transport(self, receiver);
      const isAlive = (): boolean => this.#runs.get(Number(self.id)) === run;
      const send = (messages: readonly Message[]): void => {
        if (isAlive()) transport.send(messages.flatMap((message) => this.filter(message) ?? []));
      };
      const stream = async (message: Message, state: AsyncIterable<Uint8Array>): Promise<void> => {
        const peer = this.#runs.get(Number(message.to));
        const sink = await peer?.receiver?.createState?.(message.snapshot?.metadata.index ?? 0);
        if (sink === undefined) throw new Error("the peer is not running");
        for await (const chunk of state) await sink.write(chunk);
        // Time out, because a peer that is killed never finishes its write.
        await Promise.race([sink.commit(), this.sleep(Number(self.id), 1_000).then(() => Promise.reject(new Error()))]);
        send([message]);
      };
      const sendSnapshot = (message: Message, state: AsyncIterable<Uint8Array>): void =>
        void stream(message, state).catch(() => receiver.reportSnapshot(message.to, "failure"));
      return { ...transport, send, sendSnapshot };
    };
  }

  #hostOf({ timers, turns }: Run): Host {
    const add = (ms: number, everyMs: number | undefined, wake: () => void): Cancel => {
      const timer = { at: this.#nowMs + ms, everyMs, wake };
      timers.add(timer);
      return () => void timers.delete(timer);
    };
    return {
      now: () => this.#nowMs,
      nextTurn: (wake) => void turns.push(wake),
      after: (ms, wake) => add(ms, undefined, wake),
      every: (ms, wake) => add(ms, ms, wake),
      newRandomId: () => Uint8Array.from({ length: 8 }, () => this.#prng.below(256)),
      limits: this.limits,
    };
  }
}

/** Resolves in the next turn of the real event loop, after all pending promise callbacks. */
export function realTurn(): Promise<void> {
  return new Promise((done) => setImmediate(done));
}

/** Wraps a disk so that each of its writes goes through `queued`. */
function storageOn({ open, states }: Disk, queued: (what: string, save: Write["save"]) => Promise<void>): OpenStorage {
  return async (owner) => {
    const disk = await open(owner);
    const { stopRecord } = disk;
    const store: StateStore = {
      minBytes: MIN_STATE_BYTES,
      create: async (index) => {
        const chunks: Uint8Array[] = [];
        return {
          write: async (chunk) => void chunks.push(chunk.slice()),
          commit: () => queued("saveState", async () => void states.set(index, chunks)),
          abort: async () => undefined,
        };
      },
      async *read(index) {
        const chunks = states.get(index);
        if (chunks === undefined) throw new Error(`there is no state at index ${index}`);
        for (const chunk of chunks) yield chunk.slice();
      },
    };
    const release = async (index: number): Promise<void> => {
      for (const saved of states.keys()) if (saved < index) states.delete(saved);
      await disk.release(index);
    };
    return {
      ...disk,
      states: store,
      savePeerInfo: (peerInfo) => queued("savePeerInfo", async () => disk.savePeerInfo?.(peerInfo)),
      ...(stopRecord && {
        stopRecord: { ...stopRecord, save: (bytes) => queued("stopRecord", () => stopRecord.save(bytes)) },
      }),
      save: (hardState, entries, mustSync) => queued("save", () => disk.save(hardState, entries, mustSync)),
      saveSnapshot: (snapshot) => queued("saveSnapshot", () => disk.saveSnapshot(snapshot)),
      release: (index) => queued("release", () => release(index)),
    };
  };
}
