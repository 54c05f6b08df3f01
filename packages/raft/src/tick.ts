/** Raft's timers. They count ticks: the application calls `tick` at a fixed interval, and raft reads no clock. */
import { hasCode, messageOf } from "@quorate/base";
import { type Message, MessageType, newMessage } from "@quorate/proto";
import { abortLeaderTransfer, isLeader, promotable, type Raft, x } from "./raft.ts";
import { step } from "./step.ts";
import { NONE } from "./types.ts";

/** A member that knows no voters logs a warning after this many election timeouts without a leader. */
const WARN_AFTER_TIMEOUTS = 3;

export function tick(r: Raft): void {
  if (isLeader(r)) tickHeartbeat(r);
  else tickElection(r);
}

/** Follower or candidate: campaigns when the randomized election timeout expires. */
function tickElection(r: Raft): void {
  r.electionElapsed++;
  if (r.electionElapsed === WARN_AFTER_TIMEOUTS * r.config.electionTick) warnIfNoVoters(r);
  if (!promotable(r) || r.electionElapsed < r.randomizedElectionTimeout) return;
  r.electionElapsed = 0;
  stepLocal(r, newMessage({ type: MessageType.MsgHup, from: r.id }), "election");
}

/**
 * Warns once if this member knows no voters. That is normal for a joining member until the leader contacts it, but a
 * member that was set up without voters by mistake would wait forever.
 */
function warnIfNoVoters(r: Raft): void {
  if (r.tracker.voterNodes().length > 0 || r.warned.has("noVoters")) return;
  r.warned.add("noVoters");
  r.logger.warn(
    `${x(r.id)} knows no voters and heard of no leader: it waits to be added to a cluster. The first members need a ConfState with voters in their storage, or bootstrap`,
  );
}

/**
 * Leader: sends heartbeats. Once per election timeout it checks the quorum and aborts an unfinished leadership
 * transfer.
 */
function tickHeartbeat(r: Raft): void {
  r.heartbeatElapsed++;
  r.electionElapsed++;
  if (r.electionElapsed >= r.config.electionTick) {
    r.electionElapsed = 0;
    if (r.config.checkQuorum) {
      stepLocal(r, newMessage({ type: MessageType.MsgCheckQuorum, from: r.id }), "checking sending heartbeat");
    }
    if (isLeader(r) && r.leadTransferee !== NONE) abortLeaderTransfer(r);
  }
  if (!isLeader(r) || r.heartbeatElapsed < r.config.heartbeatTick) return;
  r.heartbeatElapsed = 0;
  stepLocal(r, newMessage({ type: MessageType.MsgBeat, from: r.id }), "checking sending heartbeat");
}

function stepLocal(r: Raft, m: Message, during: string): void {
  try {
    step(r, m);
  } catch (error) {
    if (!hasCode(error, "ProposalDropped")) throw error;
    r.logger.debug(`error occurred during ${during}: ${messageOf(error)}`);
  }
}
