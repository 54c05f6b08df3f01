/** Decides which configuration changes a leader appends to its log: one at a time, and only valid ones. */
import { type Entry, EntryType, EntryZeros, newEntry } from "@quorate/proto";
import { type ConfChangeAny, confChangeAsV2, confChangeOfEntry, describeConfChange } from "./conf-change.ts";
import { proposalDropped, RaftError } from "./errors.ts";
import { problemOfApplying } from "./membership.ts";
import { isLeader, type Raft, x } from "./raft.ts";
import { traceChangeConf } from "./state-trace.ts";
import { describeConfig } from "./tracker/tracker.ts";
import type { Index } from "./types.ts";

/**
 * Checks a proposed entry, and returns the entry that the leader should append at `index`. Normal entries and valid
 * configuration changes are returned as they are. A rejected change is replaced by an empty normal entry, which has no
 * effect.
 */
export function admitConfChange(r: Raft, entry: Entry, index: Index): Entry {
  const change = confChangeOfEntry(entry);
  if (r.config.trace.active) r.config.trace.emit("raft.admitConfChange", r.id, { term: r.term, index });
  if (change === undefined) return entry;
  const problem = confChangeProblem(r, change);
  if (problem !== undefined) {
    r.logger.info(
      `${x(r.id)} ignoring conf change ${describeConfChange(change)} at config ${describeConfig(r.tracker.config)}: ${problem}`,
    );
    return newEntry({ type: EntryType.EntryNormal, explicitZeros: EntryZeros.type });
  }
  r.pendingConfIndex = index;
  traceChangeConf(r, change);
  return entry;
}

/**
 * Throws if this member is the leader and would reject the change. A follower cannot check the change, and forwards it.
 * If the leader then rejects the change, the leader appends an empty entry instead.
 * @throws RaftError `ProposalDropped` while another change is pending, `InvalidConfChange` for an invalid change.
 */
export function checkProposedConfChange(r: Raft, change: ConfChangeAny): void {
  const problem = isLeader(r) ? confChangeProblem(r, change) : undefined;
  if (problem === undefined) return;
  throw isChangePending(r) ? proposalDropped(problem) : new RaftError("InvalidConfChange", problem);
}

function confChangeProblem(r: Raft, change: ConfChangeAny): string | undefined {
  if (r.config.disableConfChangeValidation) return undefined;
  if (isChangePending(r)) {
    return `possible unapplied conf change at index ${r.pendingConfIndex} (applied to ${r.log.applied})`;
  }
  const v2 = confChangeAsV2(change);
  const alreadyJoint = r.tracker.config.voters.isJoint();
  const wantsLeaveJoint = v2.changes.length === 0;
  if (alreadyJoint && !wantsLeaveJoint) return "must transition out of joint config first";
  if (!alreadyJoint && wantsLeaveJoint) return "not in joint state; refusing empty conf change";
  return problemOfApplying(r, v2);
}

function isChangePending(r: Raft): boolean {
  return r.pendingConfIndex > r.log.applied;
}
