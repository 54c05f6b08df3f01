/**
 * What clients hold open, and the memory that each such thing takes. Each cost is the growth of the heap and of the
 * process after a full collection. The transports know the costs of their calls, header fields and requests.
 * server/src/tests/process-account.test.ts checks them within a factor of two. The kernel's send buffers and the rows
 * that slow lists pin are left out, because they have their own limits.
 */

/**
 * - `streams`: the calls that stay open, except those of the next three kinds.
 * - `renewals`: the streams that renew leases.
 * - `locks`: the calls of Lock and Campaign.
 */
export const HELD_KINDS = ["connections", "streams", "renewals", "locks", "observers", "watches"] as const;
export type HeldKind = (typeof HELD_KINDS)[number];

export type ClientCosts = {
  /** The bytes on the JavaScript heap for one thing of each kind, for a queued watch response, and for its events. */
  readonly heap: Readonly<Record<HeldKind | "responses" | "events", number>>;
  /** The bytes outside the heap for a connection, including the kernel's. */
  readonly socket: Readonly<Record<"plain" | "tls", number>>;
  /** What the program needs without any clients or data. */
  readonly base: Readonly<Record<"heap" | "process", number>>;
};

const MIB = 1024 * 1024;

export const MEMBER_COSTS: ClientCosts = {
  heap: {
    connections: 11_000,
    streams: 2_800,
    renewals: 2_000,
    locks: 4_500,
    observers: 3_000,
    watches: 400,
    responses: 150,
    events: 500,
  },
  socket: { plain: 8_000, tls: 60_000 },
  base: { heap: 20 * MIB, process: 100 * MIB },
};
