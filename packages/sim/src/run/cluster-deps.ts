/** What a `Cluster` gets from the run or the branch that creates it. */
import type { Prng } from "@quorate/base";
import type { TraceLogger } from "@quorate/raft";
import type { TraceSink } from "../trace/trace-event.ts";
import type { EventQueue } from "../world/event-queue.ts";
import type { StaleNames } from "../world/stale-names.ts";
import type { MemberObserver } from "./member-observer.ts";

export type ClusterDeps = {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly trace: TraceSink;
  readonly raftTrace: TraceLogger | undefined;
  readonly observer: MemberObserver;
  /** A member's process has exited, so its clients lose their connections. */
  readonly onProcessEnded: (id: bigint) => void;
  readonly onClientsForgotten?: (share: number) => void;
  readonly onClientsReset: (id: bigint) => void;
  /** Added to --initial-cluster-token, so that the cluster and its initial members get other IDs. */
  readonly token?: string | undefined;
  /** The DNS caches, if they outlive this cluster. */
  readonly names?: StaleNames;
};
