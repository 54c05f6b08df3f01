/** One lease, as the lessor holds it. Only the lessor changes it. */

export type LeaseRecord = {
  /** A signed 64-bit number, never 0. */
  readonly id: bigint;
  /** The granted TTL, in seconds. */
  readonly ttlSeconds: number;
  /** The remaining TTL according to the last checkpoint, in seconds. 0 means the full TTL. */
  remainingSeconds: number;
  /**
   * On the leader, true if the log may have a checkpoint that shortens this lease, even one that is not applied yet.
   */
  mayBeCheckpointed: boolean;
  /** When the lease expires, on the lease clock. It has a meaning only on the leader. */
  expiryMs: number;
  /**
   * When `Lessor.expired` may return this lease again, in case its revocation was lost. It is 0 until it first expires.
   */
  offeredMs: number;
  /** False once the lease is revoked. The lessor's heaps may still contain a revoked lease. */
  alive: boolean;
};

/** Creates a lease whose TTL is not counting down yet. */
export function newLeaseRecord(id: bigint, ttlSeconds: number, remainingSeconds: number): LeaseRecord {
  return {
    id,
    ttlSeconds,
    remainingSeconds,
    mayBeCheckpointed: false,
    expiryMs: Number.POSITIVE_INFINITY,
    offeredMs: 0,
    alive: true,
  };
}
