/**
 * The summary of a snapshot that is encrypted or in a bucket: a small file beside it. With it the writer needs neither
 * the private key nor a download to know the snapshot's auth state, and no key to verify it.
 */
import { encodeIdentity, type Identity, objectOf } from "./names.ts";

/** Every change to users, roles or passwords raises `revision`. Enabling auth does not. */
export type AuthState = { readonly enabled: boolean; readonly revision: number };

/** `sha256` is of the stored bytes, in hexadecimal. */
export type Summary = { readonly sha256: string; readonly auth: AuthState };

export function summaryName(snapshotName: string): string {
  return `${snapshotName}.json`;
}

/** The summary also has the fields of `backup.json`, in case that file is lost. */
export function encodeSummary({ sha256, auth }: Summary, identity: Identity): string {
  const copy = objectOf(encodeIdentity(identity));
  return `${JSON.stringify({ sha256, authEnabled: auth.enabled, authRevision: auth.revision, ...copy })}\n`;
}

/** Undefined if it is damaged. A restore does not need it. */
export function decodeSummary(text: string): Summary | undefined {
  const { sha256, authEnabled: enabled, authRevision: revision } = objectOf(text);
  if (typeof sha256 !== "string" || typeof enabled !== "boolean" || typeof revision !== "number") return undefined;
  return { sha256, auth: { enabled, revision } };
}
