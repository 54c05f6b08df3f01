/** The result of the diagnosis. Scripts depend on the codes, so each keeps its meaning. */

/** `command` has the arguments of `quorate`, without those for the connection. */
export type Step = { readonly text: string; readonly command?: readonly string[] };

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
  /** An error needs action now. */
  readonly severity: "error" | "warning";
  readonly summary: string;
  readonly advice: readonly Step[];
};
