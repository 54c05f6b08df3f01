/** Switches raft to a new configuration: after a change is applied, after a snapshot is restored, and at startup. */
import { assert, hasCode, messageOf } from "@quorate/base";
import type { ConfChangeV2, ConfState } from "@quorate/proto";
import { confChangeIntent } from "./conf-change.ts";
import { type Change, Changer } from "./confchange/changer.ts";
import { equivalentConfStates, restoreConfState } from "./confchange/restore.ts";
import { abortLeaderTransfer, isLeader, type Raft, x } from "./raft.ts";
import { bcastAppend, maybeCommit, maybeSendAppend } from "./replication.ts";
import { becomeFollower } from "./roles.ts";
import { traceApplyConfChange } from "./state-trace.ts";
import { describeConfig } from "./tracker/tracker.ts";
import { NONE } from "./types.ts";

/**
 * Applies a committed change. A change takes effect when its entry is applied, so every member switches at the same
 * index.
 *
 * A leader appends an invalid change only if validation is disabled. Every member then ignores the change and logs a
 * warning. Divergence: etcd panics instead. It panics again after each restart, because the change is still in the log.
 */
export function applyConfChange(r: Raft, change: ConfChangeV2): ConfState {
  const { replaced } = r;
  const next = tryChange(r, change);
  if (typeof next === "string") {
    r.logger.warn(`${x(r.id)} ignored a committed configuration change that cannot be applied: ${next}`);
    return (replaced ?? r.tracker).confState();
  }
  if (replaced === undefined) return switchToConfig(r, next);
  // A snapshot arrived while this entry was being applied. The snapshot already includes this change, and possibly
  // later changes, so apply the change to the configuration from before the snapshot.
  // Divergence: etcd applies the change to the snapshot's configuration, and can end up with a configuration that no
  // other member has.
  replaced.install(next.config, next.progress);
  return replaced.confState();
}

/** Returns why a change cannot be applied to the current configuration, or undefined if it can. */
export function problemOfApplying(r: Raft, change: ConfChangeV2): string | undefined {
  const next = tryChange(r, change);
  return typeof next === "string" ? next : undefined;
}

/** Returns the resulting configuration, or why the change is invalid. */
function tryChange(r: Raft, change: ConfChangeV2): Change | string {
  try {
    return computeChange(new Changer(r.replaced ?? r.tracker, r.log.lastIndex()), change);
  } catch (error) {
    if (!hasCode(error, "InvalidConfChange")) throw error;
    return messageOf(error);
  }
}

function computeChange(changer: Changer, change: ConfChangeV2): Change {
  switch (confChangeIntent(change)) {
    case "leave":
      return changer.leaveJoint();
    case "enterAutoLeave":
      return changer.enterJoint(true, change.changes);
    case "enterExplicit":
      return changer.enterJoint(false, change.changes);
    default:
      return changer.simple(change.changes);
  }
}

/**
 * Switches to the configuration in a ConfState, and resets all progress.
 * @throws RaftError `InvalidConfChange`.
 */
export function switchToConfState(r: Raft, confState: ConfState): void {
  const change = restoreConfState(r.tracker, r.log.lastIndex(), confState);
  const installed = switchToConfig(r, change);
  assert(equivalentConfStates(confState, installed), "the restored configuration is the one described");
}

/** Installs a configuration. A leader may then step down, commit with a smaller quorum, or probe new members. */
export function switchToConfig(r: Raft, change: Change): ConfState {
  traceApplyConfChange(r, change.config);
  r.tracker.install(change.config, change.progress);
  r.logger.info(`${x(r.id)} switched to configuration ${describeConfig(change.config)}`);
  const confState = r.tracker.confState();
  const self = r.tracker.progress.get(r.id);
  r.isLearner = self?.isLearner ?? false;
  if ((self === undefined || r.isLearner) && isLeader(r)) {
    // Unless configured to step down, a removed leader keeps leading, so that all members learn that its removal is
    // committed.
    if (r.config.stepDownOnRemoval) becomeFollower(r, r.term, NONE);
    return confState;
  }
  if (!isLeader(r) || confState.voters.length === 0) return confState;
  if (maybeCommit(r)) {
    bcastAppend(r);
  } else {
    // Probe new members now rather than at the next heartbeat or proposal.
    for (const peer of r.tracker.peers) if (peer.id !== r.id) maybeSendAppend(r, peer, false);
  }
  if (r.leadTransferee !== NONE && !change.config.voters.has(r.leadTransferee)) abortLeaderTransfer(r);
  return confState;
}
