/** The state and operations of a `Cluster` that its own parts use: the faults and checkers that it constructs. */
import type { Prng } from "@quorate/base";
import type { SimBackend } from "../member/sim-backend.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Loss } from "../plan/plan.ts";
import type { TraceKind } from "../trace/trace-event.ts";
import type { EventQueue } from "../world/event-queue.ts";
import type { FaultAtlas } from "../world/fault-atlas.ts";
import type { SimNetwork } from "../world/network.ts";
import type { StaleNames } from "../world/stale-names.ts";
import type { Roster } from "./roster.ts";

export type ClusterCounts = { starts: number; installs: number; membershipChanges: number; leaderChanges: number };

/** The configuration that the most advanced member has applied. */
export type Configuration = {
  readonly index: number;
  readonly voters: ReadonlySet<bigint>;
  readonly learners: ReadonlySet<bigint>;
};

export interface ClusterOps {
  readonly queue: EventQueue;
  /** The time that slow links may add to a call. */
  readonly slackMs: number;
  readonly roster: Roster;
  readonly network: SimNetwork<SimBackend>;
  readonly names: StaleNames;
  readonly atlas: FaultAtlas;
  readonly counts: ClusterCounts;
  readonly current: SimMember[];
  readonly configuration: Configuration;
  readonly leader: SimMember | undefined;
  readonly isChanging: boolean;
  readonly isHealing: boolean;
  readonly onLost: (member: SimMember) => void;
  randomOf(label: string): Prng;
  trace(member: SimMember, kind: TraceKind, text: string, what?: string): void;
  start(member: SimMember): void;
  startLater(member: SimMember, ms: number): void;
  crash(member: SimMember, loss: Loss): void;
  stop(member: SimMember): void;
  resetClients(member: SimMember): void;
  forgetClients(share: number): void;
  mayDamage(member: SimMember): boolean;
  markLost(member: SimMember): void;
}
