/**
 * Stores the auth revision, which counts the changes to users and roles. Like etcd, a member writes it at its first
 * start, even if there are no users.
 */

import type { Backend } from "@quorate/base";
import { viewOf } from "@quorate/base";
import { AUTH_REVISION_KEY } from "../schema.ts";

const FIRST_REVISION = 1;

/** Reads the auth revision from the backend. If it is missing, writes and returns the first revision. */
export function openAuthRevision(backend: Backend): number {
  const stored = backend.get("auth", AUTH_REVISION_KEY);
  if (stored?.length === 8) {
    return Number(viewOf(stored).getBigUint64(0));
  }
  saveAuthRevision(backend, FIRST_REVISION);
  return FIRST_REVISION;
}

export function saveAuthRevision(backend: Backend, revision: number): void {
  const value = new Uint8Array(8);
  new DataView(value.buffer).setBigUint64(0, BigInt(revision));
  backend.put("auth", AUTH_REVISION_KEY, value);
}
