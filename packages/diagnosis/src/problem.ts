/** The result of the diagnosis. Scripts depend on the problem codes, so the meaning of a code must never change. */

/** One step of advice. */
export type Step = {
  readonly text: string;
  /** The arguments of a `quorate` command to run, without the connection flags. */
  readonly command?: readonly string[];
  /** Words to add to a command line that the user runs on a member's machine. */
  readonly flags?: readonly string[];
};

export type Problem = {
  readonly code:
    | "Unreachable"
    | "NoLeader"
    | "MemberUnreachable"
    | "MemberNotStarted"
    | "MemberCutOff"
    | "CommitStalled"
    | "MemberStalled"
    | "LeaderSteppedDown"
    | "PeerLink"
    | "MemberLags"
    | "MemberSlow"
    | "MemberProblem"
    | "SettingsDiffer"
    | "Learner"
    | "NoSpace"
    | "NearQuota"
    | "NoRetention"
    | "Corrupt"
    | "Repairing"
    | "Repaired"
    | "Memory"
    | "OpenFiles"
    | "DiskSpace"
    | "AuditLog"
    | "Certificate"
    | "AccessDenied"
    | "OtherHistory"
    | "StrayEndpoint"
    | "ForeignEndpoint";
  /** Names the problem of a "MemberProblem", or the setting of a "SettingsDiffer". */
  readonly kind?: string;
  /** An error needs action now. */
  readonly severity: "error" | "warning";
  readonly summary: string;
  readonly advice: readonly Step[];
  /** For a problem about a resource, this step comes before the advice. `withLargestUsers` adds it. */
  readonly largestUser?: Step;
};

/** Says where the log of a process that has exited is. */
export const LAST_LOG_LINES =
  "`journalctl -u quorate -n 20` on its machine, `kubectl logs --previous POD` or `docker logs CONTAINER`";
