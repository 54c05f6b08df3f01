/**
 * The 28 steps of the write path, from the leader's HTTP handler to a follower's log, with the trace point of each.
 * docs/guides/walkthrough.md explains them.
 */

/** Where a step happens: on the leader, which receives the request, or on the traced follower. */
export type Side = "leader" | "follower";

export type Step = {
  readonly number: number;
  /** The name of the trace event that is emitted at this step. */
  readonly point: string;
  readonly side: Side;
  readonly what: string;
};

/** The steps in order. Invariant: steps[i].number === i + 1. */
export const WRITE_PATH: readonly Step[] = [
  step(1, "httpapi.serveHTTP", "leader", "the HTTP API receives the PUT"),
  step(2, "kvstore.propose", "leader", "the store's propose encodes it and sends it on proposeC"),
  step(3, "raftNode.serveChannels", "leader", "the raft node takes it from proposeC"),
  step(4, "raftNode.propose", "leader", "... and gives it to Node"),
  step(5, "Node.propose", "leader", "Node.propose wraps it as MsgProp"),
  step(6, "Node.propc", "leader", "... and queues it on propc"),
  step(7, "Node.run", "leader", "Node.run takes it, sets From, calls RawNode.step"),
  step(8, "raft.step", "leader", "step compares the term"),
  step(9, "raft.stepByRole", "leader", "... and calls the role's step"),
  step(10, "raft.stepLeader", "leader", "stepLeader: is this leader still a member?"),
  step(11, "raft.admitConfChange", "leader", "one configuration change at a time"),
  step(12, "raft.appendEntry", "leader", "the entry is appended to the raft log (unstable)"),
  step(13, "raft.maybeCommit", "leader", "commit advances to the largest index that a quorum has stored"),
  step(14, "raft.sendAppend", "leader", "bcastAppend calls sendAppend for each follower: MsgApp with entries"),
  step(15, "raft.send", "leader", "send collects the message in the outbox"),
  step(16, "Node.run.ready", "leader", "Node.run builds a Ready"),
  step(17, "raftNode.ready", "leader", "the raft node receives it"),
  step(18, "wal.save", "leader", "HardState and entries are in the WAL, and synced"),
  step(19, "raftNode.send", "leader", "messages go to the transport"),
  step(20, "raftNode.publishEntries", "leader", "committed entries go to commitC"),
  step(21, "raftNode.advance", "leader", "advance: the entry is stable, and the leader counts its own copy"),
  step(22, "kvstore.readCommits", "leader", "the store's readCommits applies them; the PUT gets its response"),
  step(23, "Transport.send", "leader", "Transport.send picks the peer"),
  step(24, "Peer.send", "leader", "Peer.send puts the message on the stream writer's queue"),
  step(25, "streamWriter.run", "leader", "the stream writer encodes and flushes"),
  step(26, "streamReader.decodeLoop", "follower", "the stream reader decodes and queues the message"),
  step(27, "Peer.recvLoop", "follower", "the peer's loop calls Process on the raft node"),
  step(
    28,
    "raft.handleAppendEntries",
    "follower",
    "step -> stepFollower appends it; the response is sent once it is on disk",
  ),
];

/**
 * The step numbers in the order in which the steps happen, which differs from their order in the code. Committing,
 * publishing and applying (13, 20 and 22) come last, because they wait for a follower's response (28).
 */
export const ORDER_OF_TIME: readonly number[] = [
  1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 14, 15, 16, 17, 18, 19, 23, 24, 21, 25, 26, 27, 28, 13, 20, 22,
];

function step(number: number, point: string, side: Side, what: string): Step {
  return { number, point, side, what };
}
