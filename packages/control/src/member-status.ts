/**
 * The status that members request from each other's peer ports. It is not in the raft log, so etcd and older releases
 * never receive it.
 */
import { latin1FromBytes } from "@quorate/base";
import type { LeadershipReport } from "./leadership/report.ts";
import type { PeerResponse } from "./ports.ts";
import type { ServingReport } from "./serving/majority.ts";

export const STATUS_PATH = "/quorate/status";

/**
 * The levels of memory usage, lowest first. `high` logs a warning; at `exhausted`, requests that add data are refused.
 */
export const MEMORY_LEVELS = ["ok", "high", "exhausted"] as const;
export type MemoryLevel = (typeof MEMORY_LEVELS)[number];

/** The JSON body of a response from `STATUS_PATH`. */
export type MemberStatus = {
  readonly memory: MemoryLevel;
  /** The member is defragmenting, or is checking whether it may. */
  readonly claimsDefrag: boolean;
  /** The member's fitness to lead, which `parseReport` reads. Older releases omit it. */
  readonly leadership?: LeadershipReport;
  /** Whether the member can take over the clients of a lagging member. Older releases omit this field. */
  readonly serving?: ServingReport;
  /** The newest version of the format for recording read replicas that the member supports. Older releases omit it. */
  readonly replicaFormat?: number;
};

/** The status assumed for a peer that lacks this endpoint. Such a peer never defragments automatically. */
export const UNSUPPORTED: MemberStatus = { memory: "ok", claimsDefrag: false };

/** Returns undefined if the response does not tell the peer's status. */
export function parseStatus(response: PeerResponse | undefined): MemberStatus | undefined {
  if (response?.status === 404) return UNSUPPORTED;
  if (response?.status !== 200) return undefined;
  try {
    const { memory: name, claimsDefrag } = JSON.parse(latin1FromBytes(response.body)) as Record<string, unknown>;
    const memory = MEMORY_LEVELS.find((level) => level === name);
    return memory === undefined || typeof claimsDefrag !== "boolean" ? undefined : { memory, claimsDefrag };
  } catch {
    return undefined;
  }
}
