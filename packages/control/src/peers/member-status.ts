/**
 * The status that members request from each other's peer ports. It is not in the raft log, so etcd and older releases
 * never receive it.
 */
import { latin1FromBytes } from "@quorate/base";
import { isLeadershipReport, type LeadershipReport } from "../leadership/report.ts";
import type { PeerResponse } from "../ports.ts";

export const STATUS_PATH = "/quorate/status";

/**
 * The levels of memory usage, lowest first. `high` logs a warning; at `exhausted`, requests that add data are refused.
 */
export const MEMORY_LEVELS = ["ok", "high", "exhausted"] as const;
export type MemoryLevel = (typeof MEMORY_LEVELS)[number];

/** Tells peers whether a member can take their clients. A `lagging` member is behind, but still responds in time. */
const SERVING_REPORTS = ["current", "lagging", "unavailable"] as const;
export type ServingReport = (typeof SERVING_REPORTS)[number];

/** The JSON body of a response from `STATUS_PATH`. */
export type MemberStatus = {
  readonly memory: MemoryLevel;
  /** The member is defragmenting, or is checking whether it may. */
  readonly claimsDefrag: boolean;
  /** The member's fitness to lead. Older releases omit it. */
  readonly leadership?: LeadershipReport;
  /** Whether the member can take over the clients of a lagging member. Older releases omit this field. */
  readonly serving?: ServingReport;
  /** The newest version of the format for recording read replicas that the member supports. Older releases omit it. */
  readonly replicaFormat?: number;
};

/** What a peer's response says. A field is undefined if the peer has omitted it, or if it is malformed. */
export type PeerStatus = {
  readonly memory: MemoryLevel | undefined;
  readonly claimsDefrag: boolean | undefined;
  readonly leadership: LeadershipReport | undefined;
  /** etcd and earlier releases send no report, and never refuse clients because of lag. So they count as "current". */
  readonly serving: ServingReport;
};

/** The status assumed for a peer that lacks this endpoint. Such a peer never defragments automatically. */
export const UNSUPPORTED: PeerStatus = { memory: "ok", claimsDefrag: false, leadership: undefined, serving: "current" };

/** Returns undefined if the request has failed, or if the body is not JSON. */
export function parseStatus(response: PeerResponse | undefined): PeerStatus | undefined {
  if (response?.status === 404) return UNSUPPORTED;
  if (response?.status !== 200) return undefined;
  try {
    const fields = JSON.parse(latin1FromBytes(response.body)) as Record<string, unknown>;
    const { memory, claimsDefrag, leadership, serving = "current" } = fields;
    return {
      memory: MEMORY_LEVELS.find((level) => level === memory),
      claimsDefrag: typeof claimsDefrag === "boolean" ? claimsDefrag : undefined,
      leadership: isLeadershipReport(leadership) ? leadership : undefined,
      serving: SERVING_REPORTS.find((report) => report === serving) ?? "unavailable",
    };
  } catch {
    return undefined;
  }
}
