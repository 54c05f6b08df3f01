/** What the progress monitor reads of its member and of the transport. */
import type { Confirmed, LeaderPosition, Waiter } from "@quorate/host";
import type { DiskSpace, Member } from "@quorate/member";
import type { Log } from "../ports.ts";

/** What the transport knows of the connections with one peer. */
export type PeerLink = {
  /** A byte counter that grows while a large message or a snapshot is arriving from the peer. */
  readonly partialBytes: number;
  /** Why the last dial has failed. It is undefined if that dial succeeded. */
  readonly dialError?: string | undefined;
};

export type ProgressDeps = {
  readonly member: {
    readonly memberId: bigint;
    readonly raft: Member<Waiter>;
    confirmRead(confirmed: Confirmed): void;
    activeSince(id: bigint): number | undefined;
  };
  readonly leaderPosition: Pick<LeaderPosition, "commitIndex" | "snapshotIndex">;
  readonly linkTo: (id: bigint) => PeerLink | undefined;
  readonly disk: () => DiskSpace;
  /** Whether the member accepts clients. */
  readonly isOpen: () => boolean;
  readonly logger: Log;
};
