/** One lease, as the lessor holds it. Only the lessor changes it. */

export type LeaseRecord = {
  /** A signed 64-bit number, never 0. */
  readonly id: bigint;
  /** The granted TTL, in seconds. */
  readonly ttlSeconds: number;
  /** The remaining TTL according to the last checkpoint, in seconds. 0 means the full TTL. */
  remainingSeconds: number;
  /**
   * True if the log may contain a checkpoint of this lease's remaining TTL, even one that is not applied yet. A renewal
   * must then reset that checkpoint. Only the leader uses this field.
   */
  mayBeCheckpointed: boolean;
  /** When the lease expires, as a time of `LeaseClock`. It has a meaning only on the leader. */
  expiryMs: number;
  /**
   * The time at which this expired lease is reported again, in case the proposal to revoke it was lost. It is 0 until
   * the lease is first reported as expired.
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
