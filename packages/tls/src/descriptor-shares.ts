/** Divides the limit of open files, so that connections cannot take the descriptors that storage and peers need. */

export type DescriptorShares = {
  /** Connections accepted on client and metrics ports. */
  readonly clients: number;
  /** A reserve for lightly used ports once the `clients` share is used up. It keeps health checks working. */
  readonly spare: number;
  /** Connections accepted on peer ports. */
  readonly peers: number;
  /** The descriptors for files, threads, listeners and outgoing connections. Accepted connections never use them. */
  readonly reserved: number;
};

/** A member uses about 50 descriptors when idle, 5 more for each of up to 4 snapshot exports, and about 8 per peer. */
const MIN_RESERVED = 96;
const MIN_PEERS = 48;
const SPARE = 16;
const MAX_SHARE = 2_048;
/** If the limit of open files is below this, the minimums above shrink in proportion. */
const SMALL_LIMIT = 256;

/** @param limit may be infinite. */
export function descriptorShares(limit: number): DescriptorShares {
  const scaled = (share: number): number => Math.ceil(share * Math.min(1, limit / SMALL_LIMIT));
  const eighth = Math.min(Math.floor(limit / 8), MAX_SHARE);
  const reserved = scaled(Math.max(MIN_RESERVED, eighth));
  const peers = scaled(Math.max(MIN_PEERS, eighth));
  const spare = scaled(SPARE);
  const clients = limit - reserved - peers - spare;
  return { clients, spare, peers: Number.isFinite(limit) ? peers : limit, reserved };
}
