/**
 * The steps of docs/guides/walkthrough.md, in the order in which they happen. Each step has the trace point that
 * reports it, the route of the request through the picture, and the form that the request has afterwards.
 * The real raft library performs steps 5 to 16, 28, and R2 to R4. The model performs the others, in place of the
 * example service.
 */
import { BEFORE_READY } from "../model/running-member.ts";
import type { Part } from "./layout.ts";

/** The steps of the write are 1 to 28, and the steps of the reads are R1 to R5. */
export type StepId = number | `R${number}`;
export type Side = "leader" | "follower";
/** A place in the tour's picture: a component of the leader or the follower, or the connection between them. */
export type Spot = `${Side}.${Part}` | "wire";
export type Route = readonly Spot[];

/** The forms that the put takes on its way. "bytes" is its encoding by the store, and "frame" is an encoded MsgApp. */
type WriteForm = "PUT" | "bytes" | "MsgProp" | "entry" | "MsgApp" | "Ready" | "frame" | "MsgAppResp" | "204";
export type Form = WriteForm | "404" | "MsgReadIndex" | "MsgHeartbeat" | "MsgReadIndexResp" | "200";

/** `RaftNode` does these tasks for each Ready. */
export const TASKS = ["take", "save", "send", "publish", "advance"] as const;

export type Step = {
  readonly id: StepId;
  readonly point: string;
  readonly side: Side;
  readonly form: Form;
  /** The components that the request passes through in this step, ending at its new position. */
  readonly route: Route;
  /** Other paths that the picture highlights. They show which further components the step reads or changes. */
  readonly branches?: readonly Route[];
  readonly task?: (typeof TASKS)[number];
};

const PROPOSE = [
  step(1, "httpapi.serveHTTP", "PUT", leader("api")),
  step(2, "kvstore.propose", "bytes", leader("api", "store", "proposeC")),
  step(3, "raftNode.serveChannels", "bytes", leader("proposeC", "raftNode")),
  step(4, "raftNode.propose", "bytes", leader("raftNode", "node")),
  step(5, "Node.propose", "MsgProp", leader("node")),
  step(6, "Node.propc", "MsgProp", leader("node", "propc")),
  step(7, "Node.run", "MsgProp", leader("propc", "raft")),
];

const APPEND = [
  step(8, "raft.step", "MsgProp", leader("raft", "term")),
  step(9, "raft.stepByRole", "MsgProp", leader("raft", "role")),
  step(10, "raft.stepLeader", "MsgProp", leader("raft", "member")),
  step(11, "raft.admitConfChange", "MsgProp", leader("raft", "config")),
  step(12, "raft.appendEntry", "entry", leader("raft", "raftLog"), { branches: [leader("raft", "msgs")] }),
  step(14, "raft.sendAppend", "MsgApp", leader("raftLog", "raft")),
  step(15, "raft.send", "MsgApp", leader("raft", "msgs")),
];

const SAVE = [
  step(16, "Node.run.ready", "Ready", leader("msgs", "ready"), { branches: [leader("raftLog", "ready")] }),
  step(17, "raftNode.ready", "Ready", leader("ready", "raftNode"), { task: "take" }),
  step(18, "wal.save", "entry", leader("raftNode", "wal"), { task: "save", branches: [leader("raftNode", "storage")] }),
  step(19, "raftNode.send", "MsgApp", leader("raftNode", "transport"), { task: "send" }),
  step(23, "Transport.send", "MsgApp", leader("transport", "peer"), { task: "send" }),
  step(24, "Peer.send", "MsgApp", leader("peer", "outQueue"), { task: "send" }),
  step(21, "raftNode.advance", "MsgAppResp", leader("raftNode", "node", "raft", "match"), {
    task: "advance",
    branches: [leader("raft", "raftLog")],
  }),
];

const REPLICATE = [
  step(25, "streamWriter.run", "frame", ["leader.outQueue", "wire"]),
  step(26, "streamReader.decodeLoop", "MsgApp", ["wire", "follower.inQueue"]),
  step(27, "Peer.recvLoop", "MsgApp", follower("inQueue", "transport", "raftNode", "node", "recvc")),
  step(28, "raft.handleAppendEntries", "MsgAppResp", follower("recvc", "raft", "msgs"), {
    branches: [follower("raft", "raftLog")],
  }),
];

const COMMIT = [
  step(13, "raft.maybeCommit", "MsgAppResp", across(follower, leader, "match"), {
    branches: [follower("raftNode", "wal"), follower("raftNode", "storage"), leader("raft", "raftLog")],
  }),
  step(20, "raftNode.publishEntries", "entry", leader("raftLog", "ready", "raftNode", "commitC"), { task: "publish" }),
  step(22, "kvstore.readCommits", "204", leader("commitC", "store", "api"), { task: "publish" }),
];

const READ = [
  step("R1", "kvstore.lookup", "404", follower("api", "store", "api")),
  step("R2", BEFORE_READY, "MsgReadIndex", follower("api", "node", "raft", "msgs")),
  step("R3", BEFORE_READY, "MsgHeartbeat", across(follower, leader, "msgs"), {
    branches: [leader("raftLog", "raft", "acks")],
  }),
  step("R4", BEFORE_READY, "MsgReadIndexResp", across(follower, leader, "msgs"), {
    branches: [leader("raft", "acks")],
  }),
  step("R5", "kvstore.lookup", "200", follower("api", "store", "api"), {
    branches: [across(leader, follower), follower("ready", "raftNode")],
  }),
];

export const PHASES = [
  { name: "propose", steps: PROPOSE },
  { name: "append", steps: APPEND },
  { name: "save", steps: SAVE },
  { name: "replicate", steps: REPLICATE },
  { name: "commit", steps: COMMIT },
  { name: "read", steps: READ },
] as const;

export const STEPS: readonly Step[] = PHASES.flatMap(({ steps }) => steps);

export function phaseOf(current: Step): (typeof PHASES)[number]["name"] {
  return PHASES.find(({ steps }) => steps.includes(current))!.name;
}

export function isRead({ id }: Step): boolean {
  return typeof id === "string";
}

/** Returns the component in which the request is after the step, or undefined if it is on the network. */
export function destinationOf({ route }: Step): Part | undefined {
  return route.at(-1)!.split(".")[1] as Part | undefined;
}

export function routesOf({ route, branches = [] }: Step): readonly Route[] {
  return [route, ...branches];
}

export function touches(current: Step, spot: Spot): boolean {
  return routesOf(current).some((route) => route.includes(spot));
}

/** Returns true if a path of this step leads directly from the first place in the picture to the second. */
export function goes(current: Step, from: Spot, to: Spot): boolean {
  return routesOf(current).some((route) => route.some((spot, i) => spot === from && route[i + 1] === to));
}

/** Returns true if the tour's put has passed through `spot`, in this step or in an earlier one. */
export function hasReached(current: Step, spot: Spot): boolean {
  return !isRead(current) && STEPS.slice(0, STEPS.indexOf(current) + 1).some(({ route }) => route.includes(spot));
}

function step(id: StepId, point: string, form: Form, route: Route, more?: Pick<Step, "task" | "branches">): Step {
  return { id, point, form, route, side: route.at(-1)?.startsWith("follower") ? "follower" : "leader", ...more };
}

/** Returns the route of a message from the sender's outbox into the receiver's raft, and on to `rest`. */
function across(sender: typeof leader, receiver: typeof leader, ...rest: Part[]): Route {
  return [
    ...sender("msgs", "ready", "raftNode", "transport", "outQueue"),
    "wire",
    ...receiver("inQueue", "transport", "raftNode", "node", "recvc", "raft", ...rest),
  ];
}

function leader(...parts: Part[]): Route {
  return parts.map((part) => `leader.${part}` as const);
}

function follower(...parts: Part[]): Route {
  return parts.map((part) => `follower.${part}` as const);
}
