/** Formats raft's state records as etcd does. Tests compare the output with etcd's transcripts, byte for byte. */
import type { ConfState, HardState, Snapshot } from "@quorate/proto";
import { type SoftState, stateTypeName } from "./types.ts";

/** Formats a HardState as in `Term:1 Vote:2 Commit:3`. The vote is omitted if there is none. */
export function describeHardState(state: HardState): string {
  const vote = state.vote === 0n ? "" : ` Vote:${state.vote}`;
  return `Term:${state.term}${vote} Commit:${state.commit}`;
}

/** Formats a SoftState as in `Lead:1 State:StateLeader`. */
export function describeSoftState(state: SoftState): string {
  return `Lead:${state.lead} State:${stateTypeName(state.raftState)}`;
}

/** Formats a ConfState as in `Voters:[1 2] VotersOutgoing:[] Learners:[] LearnersNext:[] AutoLeave:false`. */
export function describeConfState(state: ConfState): string {
  const list = (ids: readonly bigint[]): string => `[${ids.join(" ")}]`;
  return (
    `Voters:${list(state.voters)} VotersOutgoing:${list(state.votersOutgoing)} ` +
    `Learners:${list(state.learners)} LearnersNext:${list(state.learnersNext)} AutoLeave:${state.autoLeave}`
  );
}

/** Formats a snapshot's metadata as in `Index:1 Term:2 ConfState:...`. */
export function describeSnapshot({ metadata }: Snapshot): string {
  return `Index:${metadata.index} Term:${metadata.term} ConfState:${describeConfState(metadata.confState)}`;
}
