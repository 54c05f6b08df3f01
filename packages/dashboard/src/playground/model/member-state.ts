/** Reads a member's state from raft and from its disk. Nothing here changes either. */
import { type Inspection, type MemoryStorage, progressStateName, StateType, type Status } from "@quorate/raft";
import type { MemberId } from "./settings.ts";
import type { MemberState, Role } from "./state.ts";
import { readEntry, Store } from "./store.ts";

const ROLES: Readonly<Record<StateType, Role>> = {
  [StateType.Follower]: "follower",
  [StateType.PreCandidate]: "preCandidate",
  [StateType.Candidate]: "candidate",
  [StateType.Leader]: "leader",
};

export function roleOf(state: StateType): Role {
  return ROLES[state];
}

/** Returns the state of a running member, except for its waiting requests and unsent messages. */
export function stateOfRaft(
  { id, raftState, hardState, lead, progress }: Status,
  inspection: Inspection,
  disk: MemoryStorage,
  { applied, values }: Store,
) {
  const { electionElapsed, electionTimeout, firstIndex, entries } = inspection;
  const role = roleOf(raftState);
  const compacted = firstIndex - 1;
  // Find the last of raft's entries that is also on the disk. The disk's last index is not enough, because the disk
  // lags until its next sync. It may still have entries that raft has replaced, or lack a snapshot that raft has
  // received.
  const lastStored = entries.findLast(({ index, term }) => index <= disk.lastIndex() && disk.term(index) === term);
  return {
    id: Number(id),
    role,
    term: hardState.term,
    vote: Number(hardState.vote),
    leader: Number(lead),
    electionTimer: role === "leader" ? undefined : { elapsed: electionElapsed, timeout: electionTimeout },
    compacted,
    entries: entries.map(readEntry),
    stored: lastStored?.index ?? Math.min(compacted, Math.max(applied, disk.initialState().hardState.commit)),
    committed: hardState.commit,
    applied,
    store: values,
    progress: [...progress.values()].map((peer) => ({
      id: Number(peer.id),
      match: peer.match,
      next: peer.next,
      state: progressStateName(peer.state).replace("State", "").toLowerCase(),
    })),
  } satisfies Partial<MemberState>;
}

/** Returns the state of a stopped member from its disk. Entries after the snapshot are applied again on restart. */
export function stateOfDisk(id: MemberId, disk: MemoryStorage): MemberState {
  const { hardState } = disk.initialState();
  const [first, last] = [disk.firstIndex(), disk.lastIndex()];
  const store = new Store(disk.snapshot());
  return {
    id,
    role: "stopped",
    term: hardState.term,
    vote: Number(hardState.vote),
    leader: 0,
    electionTimer: undefined,
    compacted: first - 1,
    entries: first > last ? [] : disk.entries(first, last + 1, Infinity).map(readEntry),
    stored: last,
    committed: hardState.commit,
    applied: store.applied,
    progress: [],
    store: store.values,
    waitingRequests: [],
    outbox: [],
    afterSync: [],
    ready: undefined,
    unflushed: [],
    isSyncing: false,
  };
}
