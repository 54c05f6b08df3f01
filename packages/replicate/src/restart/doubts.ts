/**
 * Decides whether a restart may keep the machine's files. Snapshots and the log can always rebuild the state, so any
 * doubt rules that out. Each function returns its first doubt, or undefined.
 */
import { lastRunOf } from "../peers/peer-store.ts";
import type { Restored } from "../ports.ts";
import type { StateMachine } from "../replica.ts";
import type { StopRecord } from "./stop-record.ts";

/** A replica that has stopped applying commands. */
export type Stopped = {
  /** Anything has failed, also after the call of `stop`. The last command may then be half applied. */
  readonly hasFailed: boolean;
  readonly wasRestoring: boolean;
  readonly hasDiverged: boolean;
  /** The last snapshot or digest has failed, so the machine's files may be damaged. */
  readonly wasUnreadable: boolean;
  readonly appliedIndex: number;
};

const DIVERGED = "its state differs from another replica's";

export function doubtAtStop(stopped: Stopped): string | undefined {
  const { hasFailed, wasRestoring, hasDiverged, wasUnreadable, appliedIndex } = stopped;
  if (hasFailed) return "it has failed";
  if (wasRestoring) return "it was restoring a snapshot";
  if (hasDiverged) return DIVERGED;
  if (wasUnreadable) return "its last snapshot or digest has failed";
  return appliedIndex === 0 ? "it has applied nothing" : undefined;
}

/** An entry is durable before it is applied. So a shorter log is no reason to rebuild, but proves a loss. */
export function lossAtStart({ storageId, index }: StopRecord, restored: Restored): string | undefined {
  const end = restored.entries.at(-1)?.index ?? restored.snapshot?.metadata.index ?? 0;
  const isLost = storageId === lastRunOf(restored).storageId && end < index;
  return isLost ? `it stopped at entry ${index}, but its log ends at ${end}` : undefined;
}

export function doubtAtStart(
  record: StopRecord,
  restored: Restored,
  { version, digest }: Pick<StateMachine<unknown>, "version" | "digest">,
): string | undefined {
  const { index, term } = record;
  const { storageId, hasDiverged } = lastRunOf(restored);
  if (record.storageId !== storageId) return "the record of its stop belongs to another storage";
  if (record.version !== version) return `the machine's version has changed from ${record.version} to ${version}`;
  if (digest === undefined) return "the machine has no digest(), with which a resume is checked";
  if (record.digest === undefined) return "the record of its stop has no digest";
  if (hasDiverged) return DIVERGED;
  const { snapshot, entries, hardState } = restored;
  const start = snapshot?.metadata.index ?? 0;
  if (start > index) return `its snapshot at index ${start} is newer than the state at index ${index}`;
  const last = index === start ? snapshot?.metadata : entries[index - start - 1];
  const isCommitted = last?.term === term && index <= Math.max(hardState.commit, start);
  return isCommitted ? undefined : `its log lacks the committed entry ${index}, at which it stopped`;
}
