/**
 * Omits a follower's response to an append that only advanced its commit index. It repeats the last acknowledgement,
 * and would cost the follower a step and the leader a wake-up for each write. To raft, the message was lost: a leader
 * that needs it probes again after the next heartbeat, and that probe is answered because it advances nothing.
 */
import { type Message, MessageType } from "@quorate/proto";
import type { Append } from "./events.ts";

export class RepeatedAcks {
  #last: Message | undefined;

  /** Takes every append in order. @param isCommitAdvanced by the Ready that it is of. */
  omit(append: Append, isCommitAdvanced: boolean): Append {
    const { responses, mustSync } = append;
    if (isCommitAdvanced && !mustSync && responses.length > 0 && responses.every((m) => this.#isRepeated(m)))
      return { ...append, responses: [] };
    this.#last = responses.findLast(isAck) ?? this.#last;
    return append;
  }

  #isRepeated(m: Message): boolean {
    const last = this.#last;
    return isAck(m) && m.index === last?.index && m.term === last.term && m.to === last.to;
  }
}

function isAck({ type, reject }: Message): boolean {
  return type === MessageType.MsgAppResp && !reject;
}
