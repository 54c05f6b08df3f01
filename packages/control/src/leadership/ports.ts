/** What the leader policy needs from the process around it. The server and the simulator each provide it. */
import type { ClusterPort, Log } from "../ports.ts";
import type { ProgressMonitor } from "../progress/monitor.ts";
import type { PendingWork } from "./delay-meter.ts";

/** The parts of a running member that the leadership policy reads. */
export type PolicyMember = {
  readonly memberId: bigint;
  readonly raft: PendingWork & {
    readonly isLeader: boolean;
    readonly term: number;
    readonly confState: { readonly voters: readonly bigint[] };
    matchOf(id: bigint): number | undefined;
  };
  /** Monotonic milliseconds. */
  now(): number;
  activeSince(id: bigint): number | undefined;
};

export type LeaderPolicyDeps = {
  readonly member: PolicyMember;
  readonly requestStatus: ClusterPort["requestStatus"];
  /** Starts raft's transfer. Calls back with an error code, or with undefined once the target is the leader. */
  readonly moveLeader: (target: bigint, done: (failure: string | undefined) => void) => void;
  /** Gives up the leadership without a successor. */
  readonly stepDown: () => void;
  readonly progress: Pick<ProgressMonitor, "stall" | "isStarved" | "peers">;
  /** Whether the member has disk space and is not being repaired. */
  readonly canLead: () => boolean;
  readonly isDefragmenting: () => boolean;
  readonly isDiskFull: () => boolean;
  readonly logger: Log;
};
