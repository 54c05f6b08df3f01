/** Adapts a promise-based storage to the callbacks that raft's append queue uses. */
import type { Entry, HardState, Snapshot } from "@quorate/proto";
import type { DurableStorage } from "./durable-storage.ts";

type Done = () => void;
type CallbackLog = {
  readonly save: (hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean, done: Done) => void;
  readonly saveSnapshot: (snapshot: Snapshot, done: Done) => void;
  readonly release: (index: number) => void;
};

/** @param onFailure called if an operation or its callback fails. After that, nothing may be acknowledged. */
export function withCallbacks(
  storage: Pick<DurableStorage, "save" | "saveSnapshot" | "release">,
  onFailure: (error: unknown) => void,
): CallbackLog {
  const then = (work: Promise<void>, done: Done): void => void work.then(done).catch(onFailure);
  return {
    save: (hardState, entries, mustSync, done) => then(storage.save(hardState, entries, mustSync), done),
    saveSnapshot: (snapshot, done) => then(storage.saveSnapshot(snapshot), done),
    release: (index) => then(storage.release(index), () => {}),
  };
}
