/** Handles messages on a candidate or pre-candidate: counts votes, or becomes follower if another member won. */
import { type Message, MessageType } from "@quorate/proto";
import { campaign, poll } from "./election.ts";
import { proposalDropped } from "./errors.ts";
import { VoteResult } from "./quorum/vote-result.ts";
import { type Raft, x } from "./raft.ts";
import { bcastAppend } from "./replication.ts";
import { becomeFollower, becomeLeader } from "./roles.ts";
import { stepFollowerFromLeader } from "./step-follower.ts";
import { NONE, StateType, stateTypeName } from "./types.ts";

/**
 * @throws RaftError `ProposalDropped`.
 */
export function stepCandidate(r: Raft, m: Message): void {
  switch (m.type) {
    case MessageType.MsgProp:
      r.logger.info(`${x(r.id)} no leader at term ${r.term}; dropping proposal`);
      throw proposalDropped("no leader");
    case MessageType.MsgApp:
    case MessageType.MsgHeartbeat:
    case MessageType.MsgSnap:
      // step.ts has ensured that the message is of our term, so another member won this election.
      becomeFollower(r, m.term, m.from);
      stepFollowerFromLeader(r, m);
      return;
    case MessageType.MsgVoteResp:
    case MessageType.MsgPreVoteResp:
      handleVoteResponse(r, m);
      return;
    case MessageType.MsgTimeoutNow:
      r.logger.debug(
        `${x(r.id)} [term ${r.term} state ${stateTypeName(r.state)}] ignored MsgTimeoutNow from ${x(m.from)}`,
      );
      return;
    default:
  }
}

/** A candidate counts only votes and a pre-candidate only pre-votes. A response of the other type is stale. */
function handleVoteResponse(r: Raft, m: Message): void {
  const isPreCandidate = r.state === StateType.PreCandidate;
  if (m.type !== (isPreCandidate ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp)) return;
  const { granted, rejected, result } = poll(r, m.from, m.type, !m.reject);
  const what = isPreCandidate ? "MsgPreVoteResp" : "MsgVoteResp";
  r.logger.info(`${x(r.id)} has received ${granted} ${what} votes and ${rejected} vote rejections`);
  if (result === VoteResult.VoteLost) {
    // The election is lost. Become a follower in our own term, because a pre-vote response may carry a future term.
    becomeFollower(r, r.term, NONE);
  } else if (result === VoteResult.VoteWon) {
    if (isPreCandidate) {
      campaign(r, "election");
    } else {
      becomeLeader(r);
      bcastAppend(r);
    }
  }
}
