/**
 * What stands in a discovery service about a new cluster, in etcd's keys: how many members it has, and who registered. The first ones make the
 * cluster, in the order in which they came. Pure: who reads and writes the keys is a port.
 */

import { StartError } from "@quorate/base";
import { prefixEnd } from "@quorate/mvcc";
import { encodeUtf8 } from "@quorate/proto";

/** A member as it registers: by its id, as name=url, with a comma between several URLs. */
export type Registration = { readonly key: string; readonly text: string };

export type Registry = {
  /** The value of the size key; undefined where there is none. */
  readonly size: string | undefined;
  readonly members: readonly (Registration & { readonly createRevision: number })[];
};

export type Standing =
  /** There is room for this member, which has not registered. */
  | { readonly kind: "open" }
  | { readonly kind: "waiting"; readonly size: number; readonly found: number }
  /** @param cluster as --initial-cluster has it. */
  | { readonly kind: "complete"; readonly cluster: string };

export function sizeKey(token: string): string {
  return `/_etcd/registry/${token}/_config/size`;
}

export type KeyRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** Of all registrations. */
export function memberRange(token: string): KeyRange {
  const key = encodeUtf8(memberKey(token, ""));
  return { key, rangeEnd: prefixEnd(key) };
}

function memberKey(token: string, id: string): string {
  return `/_etcd/registry/${token}/members/${id}`;
}

export function registrationOf(token: string, id: bigint, name: string, urls: readonly string[]): Registration {
  return { key: memberKey(token, id.toString(16)), text: urls.map((url) => `${name}=${url}`).join(",") };
}

/** How far the cluster has come for this member. @throws StartError `BadCluster`, in etcd's words where it has some. */
export function standingOf(registry: Registry, own: Registration): Standing {
  const size = sizeOf(registry.size);
  const seats = registry.members
    .filter(({ text }) => text.includes("="))
    .sort((a, b) => a.createRevision - b.createRevision)
    .slice(0, size);
  const mine = seats.find(({ key }) => key === own.key);
  if (mine === undefined) {
    if (seats.length === size) throw refusal("discovery: cluster is full");
    return { kind: "open" };
  }
  if (mine.text !== own.text) {
    throw refusal(`discovery: found duplicate id: ${mine.text} is registered with the URLs of ${own.text}`);
  }
  if (seats.length < size) return { kind: "waiting", size, found: seats.length };
  checkNames(seats);
  return { kind: "complete", cluster: seats.map(({ text }) => text).join(",") };
}

function sizeOf(text: string | undefined): number {
  if (text === undefined) throw refusal("discovery: size key not found");
  const size = /^\+?\d+$/.test(text) ? Number(text) : 0;
  if (size === 0 || !Number.isSafeInteger(size)) throw refusal("discovery: size key is bad");
  return size;
}

/** Two members of one name would become one with the URLs of both. */
function checkNames(seats: readonly Registration[]): void {
  const byName = new Map<string, string>();
  for (const { text } of seats) {
    const name = text.slice(0, text.indexOf("="));
    const other = byName.get(name);
    if (other !== undefined) throw refusal(`discovery: found duplicate name: ${other} and ${text}`);
    byName.set(name, text);
  }
}

/** As etcd says it. */
export function refusal(cause: string): StartError {
  return new StartError("BadCluster", `failed to join discovery cluster (${cause})`);
}
