/**
 * The leader's last check of a membership change, which all requested changes pass on their way into the log.
 *
 * The caller's replica has checked the change too (caller-check.ts). But two removals that are each safe can
 * destroy the quorum together, and only the leader knows their order. The check cannot wait until the entry is applied,
 * because all releases must apply an entry alike.
 *
 * A message from a voter does not prove that it is alive, since the message may have been under way for long. So the
 * leader appends an empty entry, and holds a removal until a majority of the remaining voters has stored that entry. A
 * promotion likewise waits for a majority of the future voters.
 */
import { EMPTY_BYTES } from "@quorate/base";
import {
  type ConfChange,
  ConfChangeType,
  EntryType,
  type Message,
  MessageType,
  newEntry,
  newMessage,
} from "@quorate/proto";
import { confChangeOfEntry, encodeConfChange, NONE, type Node, type Ready, type Status } from "@quorate/raft";
import { changeProblem, hasQuorum, type Members, votersOf } from "../members.ts";
import type { Host } from "../ports.ts";

const MAX_HELD = 256;
/** The caller's replica repeats a change while it still wants it. Otherwise it is dropped after this long. */
const HOLD_MS = 1_500;
/** Changes are repeated and checked only at ticks, so with a long heartbeat they are held for this many instead. */
const HOLD_TICKS = 3;

/** No entry from `probeIndex` on had been sent when the change arrived. */
type Held = { readonly change: ConfChange; readonly probeIndex: number; readonly untilMs: number };

export type LeaderCheckDeps = {
  readonly node: Node;
  readonly members: Members;
  readonly tickMs: number;
  readonly appliedTerm: () => number;
  readonly send: (message: Message) => void;
  readonly host: Pick<Host, "now" | "nextTurn">;
};

export class LeaderCheck {
  readonly #deps: LeaderCheckDeps;
  /** The changes by their ids, in the order of arrival. */
  readonly #held = new Map<bigint, Held>();
  /** The last entry that raft has handed out. It has sent no later one. */
  #lastIndex = 0;

  constructor(deps: LeaderCheckDeps) {
    this.#deps = deps;
  }

  /** Passes a change to the leader. It must not wait in raft's queue, where this replica's election would let it in. */
  propose(change: ConfChange): void {
    const { id, lead = NONE } = this.#deps.node.status() ?? {};
    if (id === undefined || lead === NONE) return;
    if (lead === id) return this.#hold(change);
    const entries = [newEntry(encodeConfChange({ kind: "v1", change }))];
    this.#deps.send(newMessage({ type: MessageType.MsgProp, from: id, to: lead, entries }));
  }

  /** Takes the changes out of a peer's message, and returns what is left for raft. */
  filter(message: Message): Message | undefined {
    if (message.type !== MessageType.MsgProp) return message;
    const entries = message.entries.filter(({ type }) => type === EntryType.EntryNormal);
    if (entries.length === message.entries.length) return message;
    for (const any of message.entries.map(confChangeOfEntry)) if (any?.kind === "v1") this.#hold(any.change);
    const { type, from, to } = message;
    return entries.length === 0 ? undefined : newMessage({ type, from, to, entries });
  }

  noteReady({ entries, softState }: Ready): void {
    this.#lastIndex = entries.at(-1)?.index ?? this.#lastIndex;
    if (softState !== undefined) this.#held.clear();
  }

  /** Appends the first change that is safe now. Called at each tick. */
  advance(): void {
    const { node, appliedTerm, host } = this.#deps;
    for (const [id, { untilMs }] of this.#held) if (untilMs < host.now()) this.#held.delete(id);
    if (this.#held.size === 0) return;
    // Handle raft's queued input first, so that it cannot come between the check and the append.
    node.run();
    const status = node.status();
    // A new leader knows the members only once it has applied the entries of the earlier leaders.
    if (status === undefined || status.lead !== status.id || appliedTerm() < status.hardState.term) return;
    const safe = [...this.#held.values()].find((held) => this.#isSafe(held, status));
    if (safe === undefined) return;
    const { change } = safe;
    // Raft refuses the change while another one is unapplied. It then stays here, and is checked again.
    node.proposeConfChange({ kind: "v1", change }, (error) => error ?? this.#held.delete(change.id));
    node.run();
  }

  #hold(change: ConfChange): void {
    const { node, host, tickMs } = this.#deps;
    const status = node.status();
    const known = this.#held.get(change.id);
    if (status === undefined || status.lead !== status.id || (!known && this.#held.size >= MAX_HELD)) return;
    const probeIndex = known?.probeIndex ?? this.#lastIndex + 1;
    this.#held.set(change.id, { change, probeIndex, untilMs: host.now() + Math.max(HOLD_MS, HOLD_TICKS * tickMs) });
    if (this.#votersAfter(change) !== undefined && probeIndex > this.#lastIndex)
      node.proposeAsLeader(EMPTY_BYTES, status.hardState.term);
    host.nextTurn(() => this.advance());
  }

  /** Returns undefined unless the change removes a voter or promotes a learner. */
  #votersAfter(change: ConfChange): bigint[] | undefined {
    const { members } = this.#deps;
    const { type, nodeId } = change;
    if (changeProblem(members, change) !== undefined) return undefined;
    const voters = votersOf(members);
    if (members.learners.has(nodeId))
      return type === ConfChangeType.ConfChangeAddNode ? [...voters, nodeId] : undefined;
    return type === ConfChangeType.ConfChangeRemoveNode ? voters.filter((voter) => voter !== nodeId) : undefined;
  }

  #isSafe({ change, probeIndex }: Held, { id, progress }: Status): boolean {
    const voters = this.#votersAfter(change);
    if (voters === undefined) return true;
    // The leader of two voters must hand over before its removal, which the caller's replica arranges.
    if (voters.length === 1 && change.nodeId === id) return false;
    return hasQuorum(voters, (voter) => (progress.get(voter)?.match ?? 0) >= probeIndex);
  }
}
