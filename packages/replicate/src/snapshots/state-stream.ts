/** Streams a machine's state as chunks: from the result of `snapshot()` into a storage, and back into one array. */

import { assert, ChunkQueue, concatBytes, isBytes } from "@quorate/base";
import { nameOf } from "../check-options.ts";
import type { OwnBytes } from "../codec.ts";
import { ReplicaError } from "../errors.ts";
import type { StateSink, StateStore } from "../ports.ts";
import type { StateMachine } from "../replica.ts";

/**
 * Converts the result of the state machine's `snapshot()` to chunks. Call this before applying any further command. If
 * `snapshot` is a generator, it has not captured the state yet. This function runs it up to its first `yield`.
 */
export function chunksOf(state: unknown): AsyncIterable<Uint8Array> {
  if (typeof (state as Partial<PromiseLike<unknown>> | undefined)?.then === "function")
    return awaited(Promise.resolve(state).then(chunksOf));
  // A copy, because the machine may change its array while the state is saved.
  if (isBytes(state)) return oneChunk(new Uint8Array(state));
  const source =
    typeof state === "object" ? (state as Partial<AsyncIterable<unknown> & Iterable<unknown>> | null) : null;
  const iterator = source?.[Symbol.asyncIterator]?.() ?? source?.[Symbol.iterator]?.();
  if (iterator === undefined)
    throw new ReplicaError("BadMachine", `snapshot() gives a Uint8Array, not ${nameOf(state)}`);
  return continued(iterator, iterator.next());
}

/** Gives the machine a state. A generator's body would never run, which must not count as a success. */
export async function restoreMachine(
  machine: Pick<StateMachine<unknown, never, OwnBytes>, "restore" | "restoreStream">,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const name = machine.restoreStream === undefined ? "restore" : "restoreStream";
  let hasRead = name === "restore";
  async function* watched(): AsyncGenerator<OwnBytes> {
    hasRead = true;
    yield* chunks as AsyncIterable<OwnBytes>;
  }
  const result = await (name === "restore"
    ? machine.restore?.((await collect(chunks)) as OwnBytes)
    : machine.restoreStream?.(watched()));
  const isGenerator = (value: unknown): boolean => Object.prototype.toString.call(value).includes("Generator");
  if (isGenerator(machine[name]) || (!hasRead && isGenerator(result)))
    throw new ReplicaError("BadMachine", `${name}() is a generator, so it has restored nothing; remove its "*"`);
}

export async function* oneChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

async function* awaited(chunks: Promise<AsyncIterable<Uint8Array>>): AsyncGenerator<Uint8Array> {
  yield* await chunks;
}

/** Yields all chunks of an iterator whose first result was requested already. */
export async function* continued(
  iterator: AsyncIterator<unknown> | Iterator<unknown>,
  first: Promise<IteratorResult<unknown>> | IteratorResult<unknown>,
): AsyncGenerator<Uint8Array> {
  try {
    for (let next = await first; !next.done; next = await iterator.next()) {
      if (isBytes(next.value)) yield next.value;
      else throw new ReplicaError("BadMachine", `a snapshot's chunk is a Uint8Array, not ${nameOf(next.value)}`);
    }
  } finally {
    await iterator.return?.();
  }
}

/**
 * Writes a state of at least `store.minBytes` to the store, and returns undefined. If the state is smaller or there is
 * no store, it returns the state as one array.
 */
export async function saveIfLarge(
  chunks: AsyncIterable<Uint8Array>,
  store: StateStore | undefined,
  index: number,
): Promise<Uint8Array | undefined> {
  const held = new ChunkQueue();
  let sink: StateSink | undefined;
  try {
    for await (const chunk of chunks) {
      if (sink === undefined && store !== undefined && held.byteLength + chunk.length >= store.minBytes) {
        sink = await store.create(index);
        await sink.write(held.takeAll());
      }
      if (sink !== undefined) await sink.write(chunk);
      else held.push(new Uint8Array(chunk));
    }
    await sink?.commit();
  } catch (error) {
    await sink?.abort();
    throw error;
  }
  return sink === undefined ? held.takeAll() : undefined;
}

/** Returns a view of the store that also takes small states. */
export function forAnySize(store: StateStore): StateStore {
  return { minBytes: 1, create: (index) => store.create(index), read: (index) => store.read(index) };
}

export function storedState(store: StateStore | undefined, index: number): AsyncIterable<Uint8Array> {
  assert(store !== undefined, "a storage that has saved a state apart from its snapshot can read it");
  return store.read(index);
}

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts = new ChunkQueue();
  for await (const chunk of chunks) parts.push(chunk);
  return concatBytes(parts.drain());
}
