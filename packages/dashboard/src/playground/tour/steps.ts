/**
 * The 28 steps of docs/walkthrough.md in order of time: which trace point reports each, which way the request takes to
 * it, and in which form it arrives.
 */
import type { Part } from "./layout.ts";

export type Side = "leader" | "follower";
/** A part of one of the two members, or the connection between them. */
export type Spot = `${Side}.${Part}` | "wire";

/** `bytes` is the store's encoding of the put, and `frame` the transport's encoding of the MsgApp. */
export type Form = "PUT" | "bytes" | "MsgProp" | "entry" | "MsgApp" | "Ready" | "frame" | "MsgAppResp" | "204";

/** What `RaftNode` does with a Ready. */
export const PHASES = ["take", "save", "send", "publish", "advance"] as const;

export type Step = {
  readonly number: number;
  readonly point: string;
  readonly side: Side;
  readonly form: Form;
  /** Ends where the request is after the step. */
  readonly route: readonly Spot[];
  readonly phase: (typeof PHASES)[number] | undefined;
};

/** The follower's own steps 16 to 19, and 23 to 27 in the other direction. */
const WAY_BACK: readonly Spot[] = [
  ...on("follower", "ready", "raftNode", "wal", "raftNode", "transport", "streamOut"),
  ...on("leader", "streamIn", "transport", "raftNode", "node", "recvc", "raft", "raftLog", "match", "raft"),
];

export const STEPS: readonly Step[] = [
  step(1, "httpapi.serveHTTP", "PUT", on("leader", "api")),
  step(2, "kvstore.propose", "bytes", on("leader", "api", "store")),
  step(3, "raftNode.serveChannels", "bytes", on("leader", "store", "proposeC")),
  step(4, "raftNode.propose", "bytes", on("leader", "proposeC", "raftNode")),
  step(5, "Node.propose", "MsgProp", on("leader", "raftNode", "node")),
  step(6, "Node.propc", "MsgProp", on("leader", "node", "propc")),
  step(7, "Node.run", "MsgProp", on("leader", "propc", "raft")),
  step(8, "raft.step", "MsgProp", on("leader", "raft", "term")),
  step(9, "raft.stepByRole", "MsgProp", on("leader", "raft", "role")),
  step(10, "raft.stepLeader", "MsgProp", on("leader", "raft", "member")),
  step(11, "raft.admitConfChange", "MsgProp", on("leader", "raft", "config")),
  step(12, "raft.appendEntry", "entry", on("leader", "raft", "raftLog")),
  step(14, "raft.sendAppend", "MsgApp", on("leader", "raftLog", "raft")),
  step(15, "raft.send", "MsgApp", on("leader", "raft", "msgs")),
  step(16, "Node.run.ready", "Ready", on("leader", "raftLog", "ready", "msgs", "ready")),
  step(17, "raftNode.ready", "Ready", on("leader", "ready", "raftNode"), "take"),
  step(18, "wal.save", "entry", on("leader", "raftNode", "wal"), "save"),
  step(19, "raftNode.send", "MsgApp", on("leader", "transport", "raftNode"), "send"),
  step(23, "Transport.send", "MsgApp", on("leader", "raftNode", "transport"), "send"),
  step(24, "Peer.send", "MsgApp", on("leader", "transport", "streamOut"), "send"),
  step(21, "raftNode.advance", "MsgAppResp", on("leader", "raftNode", "node", "raftLog", "match", "raft"), "advance"),
  step(25, "streamWriter.run", "frame", ["leader.streamOut", "wire"]),
  step(26, "streamReader.decodeLoop", "MsgApp", ["wire", "follower.streamIn"]),
  step(27, "Peer.recvLoop", "MsgApp", on("follower", "transport", "raftNode", "node", "recvc")),
  step(28, "raft.handleAppendEntries", "entry", on("follower", "recvc", "raft", "raftLog")),
  step(13, "raft.maybeCommit", "MsgAppResp", WAY_BACK),
  step(20, "raftNode.publishEntries", "entry", on("leader", "raftLog", "ready", "raftNode", "commitC"), "publish"),
  step(22, "kvstore.readCommits", "204", on("leader", "commitC", "store", "api"), "publish"),
];

/** The steps that have happened before this one. */
export function stepsBefore(current: Step): readonly Step[] {
  return STEPS.slice(0, STEPS.indexOf(current));
}

function step(number: number, point: string, form: Form, route: readonly Spot[], phase?: Step["phase"]): Step {
  return { number, point, form, route, phase, side: route.at(-1)?.startsWith("follower") ? "follower" : "leader" };
}

function on(side: Side, ...parts: Part[]): Spot[] {
  return parts.map((part) => `${side}.${part}` as const);
}
