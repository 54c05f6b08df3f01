/**
 * A new cluster's keys in a discovery service, in etcd's layout: its size and its registrations. The earliest
 * registrations form the cluster. This file does no I/O.
 */

import { StartError } from "@quorate/base";
import { prefixEnd } from "@quorate/mvcc";
import { encodeUtf8 } from "@quorate/proto";

/** A member's entry in the discovery service. `key` ends in the member's ID, and `text` is name=url[,name=url]. */
export type Registration = { readonly key: string; readonly text: string };

export type Registry = {
  /** The value of the size key, if it exists. */
  readonly size: string | undefined;
  readonly members: readonly (Registration & { readonly createRevision: number })[];
};

export type DiscoveryState =
  /** This member has not registered, and the cluster is not full. */
  | { readonly kind: "open" }
  | { readonly kind: "waiting"; readonly size: number; readonly found: number }
  /** `cluster` is in the format of --initial-cluster. */
  | { readonly kind: "complete"; readonly cluster: string };

export function sizeKey(token: string): string {
  return `/_etcd/registry/${token}/_config/size`;
}

export type KeyRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** The key range of all registrations. */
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

/** @throws StartError `BadCluster`, with etcd's message where etcd has one. */
export function discoveryStateOf(registry: Registry, own: Registration): DiscoveryState {
  const size = sizeOf(registry.size);
  const accepted = registry.members
    .filter(({ text }) => text.includes("="))
    .sort((a, b) => a.createRevision - b.createRevision)
    .slice(0, size);
  const mine = accepted.find(({ key }) => key === own.key);
  if (mine === undefined) {
    if (accepted.length === size) throw refusal("discovery: cluster is full");
    return { kind: "open" };
  }
  if (mine.text !== own.text) {
    throw refusal(`discovery: found duplicate id: ${mine.text} is registered with the URLs of ${own.text}`);
  }
  if (accepted.length < size) return { kind: "waiting", size, found: accepted.length };
  checkNames(accepted);
  return { kind: "complete", cluster: accepted.map(({ text }) => text).join(",") };
}

function sizeOf(text: string | undefined): number {
  if (text === undefined) throw refusal("discovery: size key not found");
  const size = /^\+?\d+$/.test(text) ? Number(text) : 0;
  if (size === 0 || !Number.isSafeInteger(size)) throw refusal("discovery: size key is bad");
  return size;
}

/** Throws if two members have the same name, because they would be merged into one member with the URLs of both. */
function checkNames(accepted: readonly Registration[]): void {
  const byName = new Map<string, string>();
  for (const { text } of accepted) {
    const name = text.slice(0, text.indexOf("="));
    const other = byName.get(name);
    if (other !== undefined) throw refusal(`discovery: found duplicate name: ${other} and ${text}`);
    byName.set(name, text);
  }
}

/** Builds the error for a failed discovery, with etcd's message. */
export function refusal(cause: string): StartError {
  return new StartError("BadCluster", `failed to join discovery cluster (${cause})`);
}
