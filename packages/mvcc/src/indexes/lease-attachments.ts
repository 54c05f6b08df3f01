/** How a store reports which lease each key is attached to. */
import { latin1FromBytes } from "@quorate/base";

/** Keys are latin1 strings, which sort as their bytes do. */
export interface LeaseAttachments {
  /** The underlying lease index, if this object is a wrapper around that index. The lessor is such a wrapper. */
  readonly attachments?: LeaseAttachments;
  /** Attaches `key` to `lease`, replacing the key's previous lease. A lease of 0n detaches the key. */
  setLease(key: string, lease: bigint): void;
  /** Attaches the key `bytes[start, end)` to `lease` as `setLease` does, without making a string. */
  setLeaseOfBytes?(bytes: Uint8Array, start: number, end: number, lease: bigint): void;
}

/** `setLease` for the key `bytes[start, end)`. */
export function setLeaseOfBytes(
  leases: LeaseAttachments,
  bytes: Uint8Array,
  start: number,
  end: number,
  lease: bigint,
): void {
  if (leases.setLeaseOfBytes !== undefined) leases.setLeaseOfBytes(bytes, start, end, lease);
  else leases.setLease(latin1FromBytes(bytes, start, end), lease);
}

/** For a store without leases. */
export const noLeases: LeaseAttachments = { setLease() {}, setLeaseOfBytes() {} };
