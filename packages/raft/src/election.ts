/** Leader election (thesis 3.4): starts campaigns, and requests, grants and counts votes. */
import { EntryType, type Message, MessageType, messageTypeName, newMessage } from "@quorate/proto";
import { isLeavingCandidate } from "./last-voter.ts";
import { send } from "./outbox.ts";
import { isLeader, promotable, type Raft, x } from "./raft.ts";
import { becomeCandidate, becomePreCandidate } from "./roles.ts";
import type { Tally } from "./tracker/tracker.ts";
import { type CampaignType, type EntryId, type NodeId, StateType } from "./types.ts";

/**
 * Marks the vote requests of a leadership transfer. Voters consider such a request even if they have recently heard
 * from the current leader.
 */
const CAMPAIGN_TRANSFER_CONTEXT: Uint8Array = Uint8Array.from("CampaignTransfer", (c) => c.charCodeAt(0));

/**
 * Starts a campaign, unless this member is the leader, may not campaign (see `promotable`), or has unapplied
 * configuration changes.
 */
export function hup(r: Raft, type: CampaignType): void {
  if (isLeader(r)) {
    r.logger.debug(`${x(r.id)} ignoring MsgHup because already leader`);
    return;
  }
  if (!promotable(r)) {
    r.logger.warn(`${x(r.id)} is unpromotable and can not campaign`);
    return;
  }
  if (hasUnappliedConfChanges(r)) {
    r.logger.warn(
      `${x(r.id)} cannot campaign at term ${r.term} since there are still pending configuration changes to apply`,
    );
    return;
  }
  r.logger.info(`${x(r.id)} is starting a new election at term ${r.term}`);
  campaign(r, type);
}

/** Becomes candidate or pre-candidate, and requests a vote from every voter. */
export function campaign(r: Raft, type: CampaignType): void {
  if (!promotable(r)) r.logger.warn(`${x(r.id)} is unpromotable; campaign() should have been called`);
  const isPreVote = type === "preElection";
  if (isPreVote) becomePreCandidate(r);
  else becomeCandidate(r);
  // A pre-vote request carries the term that the real election would have.
  const term = isPreVote ? r.term + 1 : r.term;
  const request = isPreVote ? MessageType.MsgPreVote : MessageType.MsgVote;
  const last = r.log.lastEntryId();
  const commit = r.config.commitInVoteRequests ? r.log.committed : 0;
  for (const id of r.tracker.config.voters.ids()) {
    if (id === r.id) {
      // The candidate sends its own vote to itself as a message, so that the vote counts only once it is durable.
      send(r, newMessage({ type: responseTo(request), to: id, term }));
      continue;
    }
    r.logger.info(
      `${x(r.id)} [logterm: ${last.term}, index: ${last.index}] sent ${messageTypeName(request)} request to ${x(id)} at term ${r.term}`,
    );
    const context = type === "transfer" ? CAMPAIGN_TRANSFER_CONTEXT : undefined;
    send(r, newMessage({ type: request, to: id, term, index: last.index, logTerm: last.term, commit, context }));
  }
}

/** Records a vote and returns the tally. */
export function poll(r: Raft, from: NodeId, type: MessageType, granted: boolean): Tally {
  const what = granted ? messageTypeName(type) : `${messageTypeName(type)} rejection`;
  r.logger.info(`${x(r.id)} received ${what} from ${x(from)} at term ${r.term}`);
  r.tracker.recordVote(from, granted);
  return r.tracker.tallyVotes();
}

/**
 * Grants or rejects a vote or pre-vote (thesis 3.4, 3.6.1, 9.6). A member votes for at most one candidate per term, and
 * only for one whose log is at least as up to date as its own. Learners vote too: a quorum may need a learner that does
 * not know yet that it was promoted.
 */
export function handleVoteRequest(r: Raft, m: Message): void {
  const canVote =
    r.vote === m.from || (r.vote === 0n && r.lead === 0n) || (m.type === MessageType.MsgPreVote && m.term > r.term);
  const last = r.log.lastEntryId();
  const logLine = describeVoteRequest(r, m, last);
  if (canVote && r.log.isUpToDate({ term: m.logTerm, index: m.index }) && !isLeavingCandidate(r, m)) {
    r.logger.info(logLine("cast", "for"));
    // Respond with the request's term. In a pre-vote our own term may be lower than the candidate's, and the candidate
    // would ignore a response with that term as stale.
    send(r, newMessage({ type: responseTo(m.type), to: m.from, term: m.term }));
    if (m.type === MessageType.MsgVote) {
      r.electionElapsed = 0;
      r.vote = m.from;
    }
    return;
  }
  learnCommit(r, m);
  rejectVote(r, m);
}

/**
 * Advances the commit index to the value in a vote request, so that a learner can find out that its promotion is
 * committed. Only followers that cannot campaign do this. Our log must contain the candidate's last entry, which proves
 * that the two logs are identical up to that entry.
 */
function learnCommit(r: Raft, { index, logTerm, commit }: Message): void {
  if (r.state !== StateType.Follower || promotable(r)) return;
  if (r.log.matchTerm({ index, term: logTerm })) r.log.commitTo(Math.min(commit, index));
}

/** Rejects a vote request. The response carries this member's term, so that a stale candidate learns that term. */
export function rejectVote(r: Raft, m: Message): void {
  const last = r.log.lastEntryId();
  r.logger.info(describeVoteRequest(r, m, last)("rejected", "from"));
  // A member that started from a snapshot without a HardState is at term 0. A response must not have term 0, so such a
  // member sends the term of its last entry instead.
  const term = Math.max(r.term, last.term);
  send(r, newMessage({ type: responseTo(m.type), to: m.from, term, reject: true }));
}

/**
 * Returns true if the leader lease requires this member to ignore a vote request (thesis 4.2.3). The lease applies only
 * with `checkQuorum`. It lasts for one election timeout after the member last heard from its leader.
 */
export function inLease(r: Raft, m: Message): boolean {
  if (isTransferCampaign(m)) return false;
  const { checkQuorum, electionTick } = r.config;
  if (!checkQuorum || r.lead === 0n || r.electionElapsed >= electionTick) return false;
  const remaining = electionTick - r.electionElapsed;
  const logLine = describeVoteRequest(r, m, r.log.lastEntryId())("ignored", "from");
  r.logger.info(`${logLine}: lease is not expired (remaining ticks: ${remaining})`);
  return true;
}

/** Tells the target of a leadership transfer to campaign now (thesis 3.10). */
export function sendTimeoutNow(r: Raft, to: NodeId): void {
  send(r, newMessage({ type: MessageType.MsgTimeoutNow, to }));
}

function isTransferCampaign(m: Message): boolean {
  const { context } = m;
  return (
    context?.length === CAMPAIGN_TRANSFER_CONTEXT.length && context.every((b, i) => b === CAMPAIGN_TRANSFER_CONTEXT[i])
  );
}

function responseTo(request: MessageType): MessageType {
  return request === MessageType.MsgPreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp;
}

type VoteLine = (verb: "cast" | "rejected" | "ignored", preposition: "for" | "from") => string;

function describeVoteRequest(r: Raft, m: Message, last: EntryId): VoteLine {
  return (verb, preposition) =>
    `${x(r.id)} [logterm: ${last.term}, index: ${last.index}, vote: ${x(r.vote)}] ${verb} ${messageTypeName(m.type)} ` +
    `${preposition} ${x(m.from)} [logterm: ${m.logTerm}, index: ${m.index}] at term ${r.term}`;
}

/**
 * Returns true if a committed configuration change is not applied yet. In that case this member must not campaign. Its
 * configuration is outdated, and the change may even remove the member from the cluster.
 */
function hasUnappliedConfChanges(r: Raft): boolean {
  const { applied, committed } = r.log;
  if (applied >= committed) return false;
  let found = false;
  const lo = Math.max(applied + 1, r.log.firstIndex());
  r.log.scan(lo, committed + 1, r.config.maxCommittedSizePerReady, (page) => {
    found = page.some((entry) => entry.type !== EntryType.EntryNormal);
    return !found;
  });
  return found;
}
