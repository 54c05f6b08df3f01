/**
 * The index checkpoint of a simulated member. It is written a page at a time while the store changes, survives the
 * process, and is loaded at the next start.
 */
import { assert, concatBytes, type Timers } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import { CheckpointPolicy, type Indexes, MvccError, readCheckpoint, writeCheckpoint } from "@quorate/mvcc";
import type { SimBackend } from "./sim-backend.ts";

const STEP_MS = 100;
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

/** Checks rows and writes checkpoints for as long as the process runs. */
export function startCheckpoints(host: Host, timers: Timers): void {
  const work = maintain(host);
  let nowMs = 0;
  timers.every(STEP_MS, () => {
    try {
      nowMs += STEP_MS;
      const step = host.machine.parts.store.scan.step(CHECK_ROWS, nowMs, SCAN_REST_MS);
      assert(step !== "changed" || host.backend.alteredKey !== undefined, "the digest is the sum of the rows");
      work.next();
    } catch (error) {
      host.fail(error);
    }
  });
}

function* maintain(host: Host): Generator<void, void, void> {
  for (;;) {
    const { backend, machine } = host;
    const { store } = machine.parts;
    const policy = new CheckpointPolicy(store, 1);
    for (; host.machine === machine; yield) {
      if (policy.isDue(backend.liveBytes)) yield* save(host, policy.begin());
    }
  }
}

function* save(host: Host, published: () => void): Generator<void, void, void> {
  const { backend, machine } = host;
  const frames: Uint8Array[] = [];
  for (const frame of writeCheckpoint(machine.parts.store, machine.parts.lessor.attachments, FRAME_BYTES)) {
    frames.push(frame.slice());
    yield;
  }
  for (const isFlushed = backend.flushMark(); !isFlushed(); yield) if (host.machine !== machine) return;
  backend.indexCheckpoint = concatBytes(frames);
  published();
}
