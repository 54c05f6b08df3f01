/**
 * Checks what must be durable before a message is sent: its term, the vote that it grants, and the entries that it
 * acknowledges.
 */
import { type Message, MessageType } from "@quorate/proto";
import type { Elections } from "./raft-elections.ts";
import type { RaftProcess } from "./raft-process.ts";

/**
 * A member that campaigns or leads in a term that is not durable could lead in it again after a crash, with other
 * entries.
 */
const NEEDS_DURABLE_TERM: ReadonlySet<MessageType> = new Set<MessageType>([
  MessageType.MsgVote,
  MessageType.MsgApp,
  MessageType.MsgHeartbeat,
  MessageType.MsgSnap,
]);

export function checkMessage(sender: RaftProcess, m: Message, elections: Elections): void {
  if (NEEDS_DURABLE_TERM.has(m.type)) checkTerm(sender, m.term);
  else if (m.type === MessageType.MsgVoteResp && !m.reject) checkVote(sender, m, elections);
  else if (m.type === MessageType.MsgAppResp && !m.reject) checkAck(sender, m, elections);
}

function checkVote(voter: RaftProcess, { term, to }: Message, elections: Elections): void {
  const given = voter.given.get(term) ?? to;
  if (given !== to)
    voter.violate("two votes", `it gives its vote of term ${term} to ${to.toString(16)}, after ${given.toString(16)}`);
  // Once a later term is durable, the member cannot vote in this one again.
  if (term >= voter.saved.term && voter.votes.get(term) !== to)
    voter.violate("vote not persisted", `its vote of term ${term} for ${to.toString(16)} is sent before it is durable`);
  voter.given.set(term, to);
  elections.granted(voter.id, { term, to });
}

function checkAck(sender: RaftProcess, { term, index }: Message, elections: Elections): void {
  const { durable, saved } = sender;
  // A response to the leader of an old term has no effect, and its entries may have been replaced before they were
  // written.
  if (term !== saved.term) return checkTerm(sender, term);
  if (index > durable.lastIndex)
    sender.violate(
      "ack not durable",
      `it acknowledges entry ${index}, and its disk holds entries up to ${durable.lastIndex}`,
    );
  const leader = elections.leaderOf(term);
  const own = durable.termAt(index);
  const wanted = leader?.term === term ? leader.image.termAt(index) : undefined;
  if (own !== undefined && wanted !== undefined && own !== wanted)
    sender.violate(
      "ack of another entry",
      `it acknowledges entry ${index} with term ${own}, and the leader's is of term ${wanted}`,
    );
}

function checkTerm(sender: RaftProcess, term: number): void {
  const { saved } = sender;
  if (term > saved.term)
    sender.violate("term not persisted", `a message of term ${term} is sent, but only term ${saved.term} is durable`);
}
