/** The configuration, logger, values and error matcher that the tests of raft share. */
import type { Logger } from "@quorate/base";
import {
  ConfChangeTransition,
  type ConfState,
  newConfChangeV2,
  newConfState,
  newSnapshot,
  newSnapshotMetadata,
  type Snapshot,
} from "@quorate/proto";
import { type ConfChangeAny, type Config, confChangesFromString, RaftError, type RaftErrorCode } from "@quorate/raft";

export const DEFAULT_RAFT_CONFIG: Omit<Config, "storage"> = {
  id: 1n,
  electionTick: 10,
  heartbeatTick: 1,
  maxSizePerMsg: Number.POSITIVE_INFINITY,
  maxInflightMsgs: 256,
};

/** Appends `LEVEL text` to `lines`. */
export function recordingLogger(lines: string[]): Logger {
  return {
    debug: (text) => lines.push(`DEBUG ${text}`),
    info: (text) => lines.push(`INFO ${text}`),
    warn: (text) => lines.push(`WARN ${text}`),
    error: (text) => lines.push(`ERROR ${text}`),
  };
}

/** A snapshot without data. */
export function snapshotAt(index: number, term: number, confState: Partial<ConfState> = {}): Snapshot {
  return newSnapshot({ metadata: newSnapshotMetadata({ index, term, confState: newConfState(confState) }) });
}

/** @param text such as "v2 l3 r4": add voter 2, add learner 3, remove 4. */
export function changeV2(
  text: string,
  transition: ConfChangeTransition = ConfChangeTransition.ConfChangeTransitionAuto,
): ConfChangeAny {
  return { kind: "v2", change: newConfChangeV2({ transition, changes: confChangesFromString(text) }) };
}

/** For `assert.throws`: matches a RaftError with this code and, if one is given, this message. */
export function raftError(code: RaftErrorCode, message?: string): (error: unknown) => boolean {
  return (error) =>
    error instanceof RaftError && error.code === code && (message === undefined || error.message === message);
}
