/**
 * A summary is a small file that describes a snapshot. Only snapshots that are encrypted or in a bucket have a summary.
 *
 * The summary holds the snapshot's auth state, so the backup can read that state without downloading or decrypting the
 * snapshot. The summary also holds a checksum, so the snapshot can be verified without the private key.
 */
import { encodeIdentity, type Identity, objectOf } from "./names.ts";

/** Every change to users, roles or passwords raises `revision`. Enabling auth does not. */
export type AuthState = { readonly enabled: boolean; readonly revision: number };

/** `sha256` is the hexadecimal hash of the snapshot as it is stored, after any encryption. */
export type Summary = { readonly sha256: string; readonly auth: AuthState };

export function summaryName(snapshotName: string): string {
  return `${snapshotName}.json`;
}

/** The summary also has the fields of `backup.json`, in case that file is lost. */
export function encodeSummary({ sha256, auth }: Summary, identity: Identity): string {
  const copy = objectOf(encodeIdentity(identity));
  return `${JSON.stringify({ sha256, authEnabled: auth.enabled, authRevision: auth.revision, ...copy })}\n`;
}

/** Returns undefined if the summary is damaged, which is tolerated because a restore does not need it. */
export function decodeSummary(text: string): Summary | undefined {
  const { sha256, authEnabled: enabled, authRevision: revision } = objectOf(text);
  if (typeof sha256 !== "string" || typeof enabled !== "boolean" || typeof revision !== "number") return undefined;
  return { sha256, auth: { enabled, revision } };
}
