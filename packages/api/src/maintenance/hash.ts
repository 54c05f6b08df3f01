/** HashKV, for clients and for the peer port. It runs in short slices, so that it does not block the event loop. */
import { failureCode, type MachineErrorCode } from "@quorate/machine";
import type { HashRun } from "@quorate/mvcc";
import type { EtcdServer, Failed } from "../etcd-server.ts";

/** Rows between clock checks: about a millisecond. */
const ROWS_PER_STEP = 500;
/** How long one slice of hashing may block the event loop. */
const SLICE_MS = 2;

export type HashKvResult =
  | {
      readonly kind: "hashed";
      readonly hash: number;
      /** The compaction that the hash takes into account, -1 for none. */
      readonly compactRevision: number;
      /** The revision that was hashed. */
      readonly hashRevision: number;
      /** The store's revision when hashing began, for the response header. */
      readonly currentRevision: number;
      /**
       * Whether the hash can be compared with another member's hash, so that a mismatch proves that their data differs.
       */
      readonly isComparable: boolean;
    }
  | { readonly kind: "failed"; readonly code: MachineErrorCode };

/** Hashes the store at `revision`, or at the current revision for 0. Restarts if a snapshot is installed meanwhile. */
export function hashKv(
  server: EtcdServer,
  revision: number,
  done: (result: HashKvResult) => void,
  failed: Failed,
): void {
  const { store } = server.machine.parts;
  const currentRevision = store.currentRev;
  const startedMs = server.now();
  let run: HashRun;
  try {
    run = store.hashKv(revision);
  } catch (error) {
    const code = failureCode(error);
    return code === undefined ? failed(error) : done({ kind: "failed", code });
  }
  const isReplaced = (): boolean => server.machine.parts.store !== store;
  const slice = (): void => {
    let isDone: boolean;
    try {
      isDone = isReplaced() || stepped(run, server);
    } catch (error) {
      run.close();
      server.noteFailure?.(error);
      return failed(error);
    }
    if (!isDone) {
      server.timers.nextTurn(slice);
      return;
    }
    run.close();
    if (isReplaced()) return hashKv(server, revision, done, failed);
    const { hash, compactRevision, revision: hashRevision, isComparable } = run.result();
    server.observer?.hashedKv(server.now() - startedMs);
    done({ kind: "hashed", hash, compactRevision, hashRevision, currentRevision, isComparable });
  };
  slice();
}

/** Hashes rows for about `SLICE_MS`. Returns true when the hash is complete. */
function stepped(run: HashRun, server: EtcdServer): boolean {
  const untilMs = server.now() + SLICE_MS;
  do if (run.step(ROWS_PER_STEP)) return true;
  while (server.now() < untilMs);
  return false;
}
