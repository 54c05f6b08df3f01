/**
 * Keeps what is shown up to date. It polls the store's revision and reads again when that has changed. A watch would
 * send every write of a busy cluster to the page, and would hold one of the browser's six connections.
 */
import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { type Loaded, usePoll } from "../frame/hooks.ts";
import { useSession } from "../frame/session.ts";
import { only, type Rights, rightsOf } from "./intervals.ts";
import { Reader } from "./reader.ts";

type Read<T> = (reader: Reader, last: T | undefined) => Promise<T>;

type LiveOptions = {
  /** Reads again even if the revision is unchanged. Leases need this, because they change without a new revision. */
  readonly ignoresRevision?: boolean;
  /** Called at the start of every poll or reload, even if the read itself is skipped. */
  readonly before?: (reader: Reader) => Promise<unknown>;
};

const POLL_MS = 1_000;
/**
 * Sets the pause before a read is repeated. An expensive or slow read gets a longer pause, so that the page uses only a
 * small share of the member's time.
 */
const PAUSE = { msPerRow: 5, perSlowMs: 50, mostForSlowMs: 10_000 } as const;
const EVERY_KEY = [{ access: "readwrite", keys: { prefix: "" } }] as const;

const writes = signal(0);

/** Call this after a write, so that all live data is reloaded at once. */
export function noteWrite(): void {
  writes.value++;
}

export function useRights(): Rights {
  const { user, isReadOnly } = useSession();
  return useMemo(() => {
    const rights = rightsOf(user?.permissions ?? EVERY_KEY);
    return isReadOnly ? { ...rights, writable: [] } : rights;
  }, [user, isReadOnly]);
}

export function useReader(): (signal: AbortSignal) => Reader {
  const { client } = useSession();
  const { readable } = useRights();
  return (signal) => new Reader(client, readable, signal);
}

export function useLive<T>(read: Read<T>, deps: readonly unknown[], options: LiveOptions = {}): Loaded<T> {
  const newReader = useReader();
  const { client } = useSession();
  const { readable } = useRights();
  const unread = () => ({ value: undefined as T | undefined, revision: -1, dueMs: 0, history: client.history });
  const state = useMemo(() => ({ ...unread(), writes: -1, readable }), deps);
  const load = async (signal: AbortSignal): Promise<T> => {
    await options.before?.(newReader(signal));
    // `client.history` changes when the cluster is restored from a backup. Revision numbers are then reused for other
    // data, so discard the cached result.
    if (state.history !== client.history) Object.assign(state, unread());
    // If the user's permissions have changed, different keys are visible even at the same revision.
    if (state.readable !== readable) Object.assign(state, { readable, revision: -1, dueMs: 0 });
    const seenWrites = writes.peek();
    if (state.writes === seenWrites && performance.now() < state.dueMs) return state.value as T;
    const reader = newReader(signal);
    const revision = options.ignoresRevision ? Number.NaN : await revisionOf(reader);
    if (revision === state.revision) return state.value as T;
    const roundTripMs = reader.slowestMs;
    const value = await read(reader, state.value);
    signal.throwIfAborted();
    const slowPauseMs = Math.min((reader.slowestMs - roundTripMs) * PAUSE.perSlowMs, PAUSE.mostForSlowMs);
    const dueMs = performance.now() + Math.max(reader.cost * PAUSE.msPerRow, slowPauseMs);
    return Object.assign(state, { value, revision, dueMs, writes: seenWrites }).value;
  };
  const loaded = usePoll(load, POLL_MS, deps);
  useEffect(() => {
    if (state.writes >= 0 || state.readable !== readable) loaded.reload();
  }, [writes.value, readable]);
  return loaded;
}

/** Returns the store's revision. Every response includes the revision, so it is enough to read any permitted key. */
async function revisionOf(reader: Reader): Promise<number> {
  return (await reader.range(only(reader.readable[0]!.from), { keysOnly: true })).revision;
}
