/**
 * The index checkpoint of a simulated member. It is written a page at a time while the store changes, survives the
 * process, is loaded at the next start, and is sent with snapshots.
 */
import { assert, concatBytes, type Timers } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import {
  CheckpointPolicy,
  emptyIndexes,
  type Indexes,
  MvccError,
  readCheckpoint,
  SAMPLED_KEYS,
  writeCheckpoint,
} from "@quorate/mvcc";
import type { SimBackend } from "./sim-backend.ts";

const STEP_MS = 100;
/** A checkpoint for which a snapshot waits is written faster. */
const SNAPSHOT_STEP_MS = 2;
/** One in this many snapshots gets a checkpoint without its lease attachments, which the receiver must reject. */
const FAULTY_EVERY = 4;
const CHECK_ROWS = 20;
/** This replaces the day between two scans of all rows. */
const SCAN_REST_MS = 3_000;
/** Less than a page, so that each is a frame. */
const FRAME_BYTES = 64;

type Host = { readonly backend: SimBackend; readonly machine: Machine; fail(error: unknown): void };

/** Returns undefined if the index must be rebuilt. */
export function loadCheckpoint(backend: SimBackend): Indexes | undefined {
  const file = backend.indexCheckpoint;
  const loading = readCheckpoint({ size: file.length, read: (at, length) => file.subarray(at, at + length) }, backend);
  try {
    for (let step = loading.next(); ; step = loading.next()) if (step.done === true) return step.value;
  } catch (error) {
    if (error instanceof MvccError) return undefined;
    throw error;
  }
}

export class IndexCheckpoints {
  readonly #host: () => Host;
  readonly #policies = new WeakMap<Machine, CheckpointPolicy>();
  #faulty: Uint8Array | undefined;

  constructor(host: () => Host) {
    this.#host = host;
  }

  /** The checkpoint that goes with an image that is taken now. */
  get forImage(): Uint8Array {
    return this.#faulty ?? this.#host().backend.indexCheckpoint;
  }

  /** Checks rows and writes checkpoints for as long as the process runs. */
  start(timers: Timers): void {
    for (const work of [this.#scan(), this.#saveWhenDue()]) timers.every(STEP_MS, () => void this.#step(work));
  }

  saveForSnapshot(timers: Pick<Timers, "after">, done: () => void): void {
    const work = this.#prepareSnapshot(done);
    const step = (): void => {
      if (!this.#step(work)) timers.after(SNAPSHOT_STEP_MS, step);
    };
    step();
  }

  /** Returns true when the work has ended. */
  #step(work: Generator<void, void, void>): boolean {
    try {
      return work.next().done === true;
    } catch (error) {
      this.#host().fail(error);
      return true;
    }
  }

  get #policy(): CheckpointPolicy {
    const { machine } = this.#host();
    if (!this.#policies.has(machine)) this.#policies.set(machine, new CheckpointPolicy(machine.parts.store, 1));
    return this.#policies.get(machine)!;
  }

  *#scan(): Generator<void, void, void> {
    for (let nowMs = STEP_MS; ; nowMs += STEP_MS) {
      const host = this.#host();
      const step = host.machine.parts.store.scan.step(CHECK_ROWS, nowMs, SCAN_REST_MS);
      assert(step !== "changed" || host.backend.alteredKey !== undefined, "the digest is the sum of the rows");
      yield;
    }
  }

  *#saveWhenDue(): Generator<void, void, void> {
    for (; ; yield) if (this.#policy.isDue(this.#host().backend.liveBytes)) yield* this.#save();
  }

  *#prepareSnapshot(done: () => void): Generator<void, void, void> {
    const { backend, machine } = this.#host();
    if (machine.appliedIndex % FAULTY_EVERY === 0) {
      const faulty = yield* write(this.#host(), emptyIndexes().leases);
      // In a larger store only the background check is certain to find the fault.
      if (machine.parts.store.index.size <= SAMPLED_KEYS / 2) this.#faulty = faulty;
    } else if (this.#policy.isDueForSnapshot(backend.liveBytes)) yield* this.#save();
    done();
    this.#faulty = undefined;
  }

  *#save(): Generator<void, void, void> {
    const { backend, machine } = this.#host();
    const published = this.#policy.begin();
    const file = yield* write(this.#host(), machine.parts.lessor.attachments);
    if (file === undefined) return;
    backend.indexCheckpoint = file;
    published();
  }
}

/** Returns a checkpoint once the backend has committed its changes, or undefined if a snapshot was installed first. */
function* write(host: Host, leases: Indexes["leases"]): Generator<void, Uint8Array | undefined, void> {
  const { backend, machine } = host;
  const frames: Uint8Array[] = [];
  for (const frame of writeCheckpoint(machine.parts.store, leases, FRAME_BYTES)) {
    frames.push(frame.slice());
    yield;
  }
  for (const isFlushed = backend.flushMark(); !isFlushed(); yield) if (host.machine !== machine) return undefined;
  return concatBytes(frames);
}
