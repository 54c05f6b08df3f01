/**
 * Decides whether a command with an idempotency id or a required version may be proposed. Every member must be known to
 * support the command. If some member does not, the command waits briefly and is then refused.
 */
import type { Conditions } from "./command-codec.ts";
import { ReplicaError } from "./errors.ts";
import type { Members } from "./members.ts";
import type { PeerView } from "./peers/peer-view.ts";

export type VersionGateDeps = {
  readonly members: Members;
  readonly peers: Pick<PeerView, "records">;
  /** True if a leader is known. This replica has then also learned from the leader which versions the members run. */
  readonly hasLeader: boolean;
  /** The command has waited long enough for a member that was just upgraded to report its version. */
  readonly hasWaited: boolean;
};

/** Returns true if the command may be proposed, false to check again later, or an error. */
export function checkConditions({ version }: Conditions, deps: VersionGateDeps): boolean | ReplicaError {
  const { members, peers, hasLeader, hasWaited } = deps;
  if (!hasLeader || members.urls.size === 0) return false;
  for (const id of members.urls.keys()) {
    const record = peers.records.of(id);
    let problem: string | undefined;
    if (record?.isLegacy) problem = "runs a release of quorate without command ids and versions";
    else if (record !== undefined && record.version < version)
      problem = `has version ${record.version}, not ${version}`;
    else if (record === undefined && version > 0 && !members.learners.has(id))
      problem = "has not reported its version yet";
    if (problem === undefined) continue;
    return hasWaited && new ReplicaError("Refused", `member ${id} ${problem}; the command was not proposed`);
  }
  return true;
}
