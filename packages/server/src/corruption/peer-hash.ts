/** What a member says at /members/hashkv, etcd's or ours: a hash, or why there is none at that revision. */

export type PeerHash =
  | { readonly kind: "hashed"; readonly hash: number; readonly compactRevision: number; readonly revision: number }
  /** The peer has not come so far. */
  | { readonly kind: "behind" }
  /** The peer has compacted the revision away. */
  | { readonly kind: "compacted" }
  | { readonly kind: "unknown"; readonly why: string };

const OK = 200;
const BAD_REQUEST = 400;

export function parsePeerHash(status: number, body: string): PeerHash {
  if (status === BAD_REQUEST) {
    if (body.includes("mvcc: required revision is a future revision")) return { kind: "behind" };
    if (body.includes("mvcc: required revision has been compacted")) return { kind: "compacted" };
  }
  const unknown = { kind: "unknown", why: `status ${status}: ${body.trim()}` } as const;
  if (status !== OK) return unknown;
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    return unknown;
  }
  if (typeof parsed !== "object" || parsed === null) return unknown;
  const { header, hash, compact_revision: compactRevision } = parsed as Readonly<Record<string, unknown>>;
  const revision = typeof header === "object" && header !== null && "revision" in header ? header.revision : undefined;
  // Go leaves out what is 0.
  return { kind: "hashed", hash: number(hash), compactRevision: number(compactRevision), revision: number(revision) };
}

function number(value: unknown): number {
  return typeof value === "number" ? value : 0;
}
