/** Puts the model into words: what a message says, what an event means, and how the cluster is doing. */
import { unreachable } from "@quorate/base";
import { type Message, MessageType, messageTypeName } from "@quorate/proto";
import { MEMBER_IDS, type MemberId, QUORUM } from "../model/settings.ts";
import { type ClusterState, leadersOf, linkKey, type ModelEvent, type Write } from "../model/state.ts";
import type { TextKey, Translate } from "./text.ts";

export function writeText({ key, value }: Write): string {
  return `${key}=${value}`;
}

export function messageTitle({ type, from, to }: Message): string {
  return `${messageTypeName(type)} ${from}\u2192${to}`;
}

/** The fields that this type of message uses, under raft's names. */
export function messageFields(m: Message): string[] {
  const { term, index, logTerm, commit } = m;
  const entries = `entries=[${m.entries.map((entry) => entry.index).join(",")}]`;
  const list = (fields: object): string[] => Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  switch (m.type) {
    case MessageType.MsgPreVote:
    case MessageType.MsgVote:
      return list({ term, index, logTerm });
    case MessageType.MsgPreVoteResp:
    case MessageType.MsgVoteResp:
      return list({ term, reject: m.reject });
    case MessageType.MsgApp:
      return [...list({ term, index, logTerm, commit }), entries];
    case MessageType.MsgAppResp:
      return list(m.reject ? { term, index, reject: true, rejectHint: m.rejectHint } : { term, index });
    case MessageType.MsgHeartbeat:
      return list({ term, commit });
    case MessageType.MsgSnap:
      return list({ term, "snapshot.index": m.snapshot?.metadata.index, "snapshot.term": m.snapshot?.metadata.term });
    case MessageType.MsgProp:
      return list({ "entries.length": m.entries.length });
    default:
      return list({ term });
  }
}

export function explainMessage(t: Translate, m: Message): string {
  const { term, index, logTerm, commit, rejectHint } = m;
  const [from, to] = [t("memberN", { member: `${m.from}` }), t("memberInSentence", { member: `${m.to}` })];
  const last = m.snapshot?.metadata.index ?? index + m.entries.length;
  const key = messageKey(m);
  return key === undefined ? "" : t(key, { from, to, term, index, logTerm, commit, rejectHint, last });
}

/** Chooses the text that explains a message. Returns undefined for message types that have no explanation. */
function messageKey({ type, reject, index, entries }: Message): TextKey | undefined {
  switch (type) {
    case MessageType.MsgPreVote:
      return "msg.preVote";
    case MessageType.MsgPreVoteResp:
      return reject ? "msg.preVoteNo" : "msg.preVoteYes";
    case MessageType.MsgVote:
      return "msg.vote";
    case MessageType.MsgVoteResp:
      return reject ? "msg.voteNo" : "msg.voteYes";
    case MessageType.MsgApp:
      if (entries.length === 0) return "msg.appendEmpty";
      return index === 0 ? "msg.appendFirst" : "msg.append";
    case MessageType.MsgAppResp:
      if (reject) return "msg.appendNo";
      return index === 0 ? "msg.appendStale" : "msg.appendYes";
    case MessageType.MsgHeartbeat:
      return "msg.heartbeat";
    case MessageType.MsgHeartbeatResp:
      return "msg.heartbeatResponse";
    case MessageType.MsgProp:
      return "msg.proposal";
    case MessageType.MsgSnap:
      return "msg.snapshot";
    default:
      return undefined;
  }
}

export function explainEvent(t: Translate, event: ModelEvent): string {
  const { member } = event;
  switch (event.kind) {
    case "role":
      return t(`event.${event.role}`, { member, term: event.term });
    case "restarted":
      return t("event.restarted", { member });
    case "cut":
    case "restored":
      return t(`event.${event.kind}`, { member, peer: event.peer });
    case "committed":
    case "overwritten":
    case "snapshotTaken":
    case "snapshotRestored":
      return t(`event.${event.kind}`, { member, index: event.index });
    case "proposed":
    case "succeeded":
    case "refused":
    case "timedOut":
    case "disconnected":
      return t(`event.${event.kind}`, { member, write: writeText(event.write) });
    default:
      return unreachable(event);
  }
}

export function explainCluster(t: Translate, state: ClusterState): { text: string; tone: "ok" | "warn" | "danger" } {
  const running = state.members.filter(({ role }) => role !== "stopped").map(({ id }) => id);
  const hasQuorum = (id: MemberId): boolean =>
    running.includes(id) && running.filter((peer) => !state.cutLinks.has(linkKey(id, peer))).length >= QUORUM;
  const [leader, old] = leadersOf(state);
  if (leader === undefined) {
    return MEMBER_IDS.some(hasQuorum)
      ? { text: t("status.election"), tone: "warn" }
      : { text: t("status.noQuorum"), tone: "danger" };
  }
  const values = { member: leader.id, term: leader.term };
  if (!hasQuorum(leader.id)) return { text: t("status.cutOff", values), tone: "danger" };
  if (old !== undefined) return { text: t("status.leaders", { ...values, old: old.id }), tone: "warn" };
  return { text: t("status.leader", values), tone: "ok" };
}
