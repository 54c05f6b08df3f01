/** The 28 steps of docs/walkthrough.md as the tour observes them: which trace point reports each, and from where. */

/** The parts that a write passes, in the order of the tour's diagram. */
export const PARTS = ["api", "store", "loop", "node", "raft", "wal", "transport", "peerTransport", "peerRaft"] as const;
export type Part = (typeof PARTS)[number];

export type Step = {
  readonly number: number;
  readonly point: string;
  readonly part: Part;
  readonly isOnFollower: boolean;
  /** True if the raft library reports the step. The others are done by the model, in place of the example service. */
  readonly isInLibrary: boolean;
};

const POINTS: readonly (readonly [point: string, part: Part])[] = [
  ["httpapi.serveHTTP", "api"],
  ["kvstore.propose", "store"],
  ["raftNode.serveChannels", "loop"],
  ["raftNode.propose", "loop"],
  ["Node.propose", "node"],
  ["Node.propc", "node"],
  ["Node.run", "node"],
  ["raft.step", "raft"],
  ["raft.stepByRole", "raft"],
  ["raft.stepLeader", "raft"],
  ["raft.admitConfChange", "raft"],
  ["raft.appendEntry", "raft"],
  ["raft.maybeCommit", "raft"],
  ["raft.sendAppend", "raft"],
  ["raft.send", "raft"],
  ["Node.run.ready", "node"],
  ["raftNode.ready", "loop"],
  ["wal.save", "wal"],
  ["raftNode.send", "loop"],
  ["raftNode.publishEntries", "loop"],
  ["raftNode.appended", "wal"],
  ["kvstore.readCommits", "store"],
  ["Transport.send", "transport"],
  ["Peer.send", "transport"],
  ["streamWriter.run", "transport"],
  ["streamReader.decodeLoop", "peerTransport"],
  ["Peer.recvLoop", "peerTransport"],
  ["raft.handleAppendEntries", "peerRaft"],
];

export const STEPS: readonly Step[] = POINTS.map(([point, part], i) => ({
  number: i + 1,
  point,
  part,
  isOnFollower: isOfFollower(part),
  isInLibrary: part === "node" || part === "raft" || part === "peerRaft",
}));

export function isOfFollower(part: Part): boolean {
  return part === "peerTransport" || part === "peerRaft";
}
