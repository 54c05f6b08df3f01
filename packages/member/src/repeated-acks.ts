/**
 * Omits a follower's response to a MsgApp that only advanced its commit index. Such a response repeats the previous
 * acknowledgement, and would cost the follower a step and the leader a wake-up for each write. To raft, the response
 * was lost. A leader that needs it probes again after the next heartbeat. The probe does not advance the commit index,
 * so it gets a response.
 */
import { type Message, MessageType } from "@quorate/proto";
import type { Append } from "./events.ts";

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
