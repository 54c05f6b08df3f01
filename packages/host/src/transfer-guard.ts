/**
 * Decides when to abort a snapshot for a read replica. While an image is being sent, the backend cannot reuse the pages
 * that it frees, and other replicas wait. So a stalled transfer could grow a voter's file up to its quota.
 */

/** A transfer ends once the replica has had no connection for this long. */
const MAX_DISCONNECTED_MS = 15_000;
/** During a transfer the file may grow to this share of the quota, or else by `HEADROOM_SHARE` of what is left. */
const QUOTA_SHARE = 0.8;
const HEADROOM_SHARE = 0.25;

export type TransferView = {
  readonly now: () => number;
  readonly isConnected: () => boolean;
  readonly sizeBytes: () => number;
  readonly quotaBytes: number;
};

/** Call it about once a second during the transfer. It returns the reason to abort, or undefined. */
export type TransferGuard = () => string | undefined;

export function newTransferGuard({ now, isConnected, sizeBytes, quotaBytes }: TransferView): TransferGuard {
  const startBytes = sizeBytes();
  const maxBytes = Math.max(
    QUOTA_SHARE * quotaBytes,
    startBytes + HEADROOM_SHARE * Math.max(0, quotaBytes - startBytes),
  );
  let connectedMs = now();
  return () => {
    if (isConnected()) connectedMs = now();
    if (now() - connectedMs >= MAX_DISCONNECTED_MS) return "the replica does not respond";
    return sizeBytes() > maxBytes ? "the database has grown close to its quota during the transfer" : undefined;
  };
}
