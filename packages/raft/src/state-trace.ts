/** Reports raft's state transitions to the configured trace logger, as the events of trace-event.ts. */
import { ConfChangeType, type Entry, EntryType, type Message, MessageType, messageTypeName } from "@quorate/proto";
import { type ConfChangeAny, confChangeAsV2 } from "./conf-change.ts";
import type { Raft } from "./raft.ts";
import type { TraceEvent, TraceMessage, TraceProposal } from "./trace-event.ts";
import type { TrackerConfig } from "./tracker/tracker.ts";
import { stateTypeName } from "./types.ts";

/** Sends the trace logger an event that involves no raft message, such as a change of role. */
export function traceState(r: Raft, name: string, prop?: TraceProposal): void {
  const sink = r.config.traceLogger;
  if (sink === undefined) return;
  sink.traceEvent(prop === undefined ? stateEvent(r, name) : { ...stateEvent(r, name), prop });
}

/** Traces a Replicate event for each normal entry that the leader is about to append. */
export function traceReplicate(r: Raft, entries: readonly Entry[]): void {
  if (r.config.traceLogger === undefined) return;
  for (const entry of entries) if (entry.type === EntryType.EntryNormal) traceState(r, "Replicate");
}

/** Traces that the leader accepted a configuration change. */
export function traceChangeConf(r: Raft, change: ConfChangeAny): void {
  if (r.config.traceLogger === undefined) return;
  const actions: Record<number, string> = {
    [ConfChangeType.ConfChangeAddNode]: "AddNewServer",
    [ConfChangeType.ConfChangeRemoveNode]: "RemoveServer",
    [ConfChangeType.ConfChangeAddLearnerNode]: "AddLearner",
  };
  const changes = confChangeAsV2(change).changes.flatMap(({ type, nodeId }) => {
    const action = actions[type];
    return action === undefined ? [] : [{ nid: nodeId.toString(), action }];
  });
  traceState(r, "ChangeConf", { cc: { changes } });
}

/** Traces that a configuration is about to take effect. The event's `conf` field still has the old configuration. */
export function traceApplyConfChange(r: Raft, next: TrackerConfig): void {
  if (r.config.traceLogger === undefined) return;
  const newconf = next.voters.incoming.ids().map(String);
  traceState(r, "ApplyConfChange", { cc: newconf.length === 0 ? {} : { newconf } });
}

/** Traces that a message was queued for sending. */
export function traceSend(r: Raft, m: Message): void {
  if (r.config.traceLogger !== undefined) traceMessage(r, "Send", m);
}

/** Traces that a message has arrived, before its term is checked. */
export function traceReceive(r: Raft, m: Message): void {
  if (r.config.traceLogger !== undefined) traceMessage(r, "Receive", m);
}

const MESSAGE_EVENTS: Readonly<Record<number, string>> = {
  [MessageType.MsgApp]: "AppendEntriesRequest",
  [MessageType.MsgHeartbeat]: "AppendEntriesRequest",
  [MessageType.MsgSnap]: "AppendEntriesRequest",
  [MessageType.MsgAppResp]: "AppendEntriesResponse",
  [MessageType.MsgHeartbeatResp]: "AppendEntriesResponse",
  [MessageType.MsgVote]: "RequestVoteRequest",
  [MessageType.MsgVoteResp]: "RequestVoteResponse",
};

function traceMessage(r: Raft, direction: "Send" | "Receive", m: Message): void {
  const kind = MESSAGE_EVENTS[m.type];
  if (kind === undefined) return;
  const isSnapshot = m.type === MessageType.MsgSnap;
  const msg: TraceMessage = {
    type: messageTypeName(m.type),
    term: m.term,
    from: m.from.toString(),
    to: m.to.toString(),
    entries: isSnapshot ? (m.snapshot?.metadata.index ?? 0) : m.entries.length,
    logTerm: isSnapshot ? 0 : m.logTerm,
    index: isSnapshot ? 0 : m.index,
    commit: m.commit,
    vote: m.vote.toString(),
    reject: m.reject,
    rejectHint: m.rejectHint,
  };
  r.config.traceLogger?.traceEvent({ ...stateEvent(r, `${direction}${kind}`), msg });
}

function stateEvent(r: Raft, name: string): TraceEvent {
  const { incoming, outgoing } = r.tracker.config.voters;
  return {
    name,
    nid: r.id.toString(),
    state: { term: r.term, vote: r.vote.toString(), commit: r.log.committed },
    role: stateTypeName(r.state),
    log: r.log.lastIndex(),
    conf: [incoming.ids().map(String), outgoing.ids().map(String)],
  };
}
