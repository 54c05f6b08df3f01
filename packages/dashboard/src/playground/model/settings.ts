/**
 * The sizes and times of the modelled cluster. Times are milliseconds of the model's clock. The election timeout is
 * the one of the Raft paper, 150 to 300 ms; the network is slow, so that a message can be watched on its way.
 */

export type MemberId = number;
export const MEMBER_IDS: readonly MemberId[] = [1, 2, 3, 4, 5];
export const QUORUM = 3;

export const TICK_MS = 10;
export const ELECTION_TICKS = 15;
export const HEARTBEAT_TICKS = 6;

/** A range from which a random duration is drawn. Both ends are included. */
export type Duration = { readonly min: number; readonly max: number };
export const NETWORK_MS: Duration = { min: 8, max: 12 };
export const SYNC_MS: Duration = { min: 3, max: 5 };
export const APPLY_MS = 2;
export const REQUEST_TIMEOUT_MS = 600;

/**
 * A member takes a snapshot whenever it has applied SNAPSHOT_ENTRIES more entries. It then compacts its log, but keeps
 * the last CATCH_UP_ENTRIES applied entries for slow followers.
 */
export const SNAPSHOT_ENTRIES = 8;
export const CATCH_UP_ENTRIES = 4;

export const MAX_WAITING_REQUESTS = 8;
export const MAX_UNCOMMITTED_BYTES = 200;
export const MAX_PACKETS_PER_LINK = 16;
export const MAX_EVENTS = 60;
