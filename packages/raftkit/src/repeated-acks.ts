/**
 * Omits a follower's response to a MsgApp that only advanced the commit index. Such a response repeats the previous
 * acknowledgement. For each write, sending it would cost the follower a step and the leader a wake-up.
 *
 * Raft tolerates the omission like any lost message. If the leader does need the response, it sends another MsgApp
 * after the next heartbeat. That MsgApp does not advance the commit index again, so the follower responds to it.
 */
import { type Message, MessageType } from "@quorate/proto";
import type { Append } from "@quorate/raft";

export class RepeatedAcks {
  #last: Message | undefined;

  /**
   * Returns `append`, without its responses if they are repeats. Must be called with every append, in order.
   * @param isCommitAdvanced whether the Ready that contains `append` advanced the commit index.
   */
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
