/**
 * Says who uses up the resource that a problem is about. The answer comes from the members' load reports. Those need
 * the role root, unlike the problems, so they take no part in `diagnose`.
 */
import { decodeUtf8, formatBytes, latin1FromBytes } from "@quorate/base";
import { type LoadDimension, type LoadMeasure, type LoadSummary, summarizeLoad } from "@quorate/client";
import type { LoadMember, LoadName } from "@quorate/proto";
import type { DescribeUser, Resource } from "./resource-problems.ts";

const HELD = ["connections", "streams", "watches", "locks", "observers", "events"] as const;
const HELD_WORDS: Partial<Record<(typeof HELD)[number], string>> = { locks: "waiting locks", events: "unread events" };
/** A client or a key is named only if it has at least this share of the total. */
const MIN_SHARE = 0.3;
/** A few small writes explain no shortage. This is in bytes per second. */
const MIN_WRITTEN = 1_000;
/** For each measure, the rate from which it may explain a slow member, and the words for a rate. */
const HEAVY: readonly (readonly [LoadMeasure, perSecond: number, (rate: number) => string])[] = [
  ["calls", 5, (rate) => `made ${rate} calls`],
  ["rowsScanned", 1_000, (rate) => `read ${rate} rows`],
  ["bytesRead", 500_000, (rate) => `read ${formatBytes(rate)}`],
  ["bytesWritten", 50_000, (rate) => `wrote ${formatBytes(rate)}`],
  ["bytesWatched", 200_000, (rate) => `got ${formatBytes(rate)} of watch events`],
];

export function largestUsersIn(loads: readonly LoadMember[]): DescribeUser {
  return (resource) => describeUser(resource, loads);
}

/**
 * Describes who causes most of the heaviest kind of load, if any is heavy. The slowest requests would not tell, because
 * they are often those of the victims.
 */
export function describeHeaviest(loads: readonly LoadMember[]): string | undefined {
  const { total } = summarizeLoad(loads, { limit: 0 });
  const [measure, perSecond, words] = HEAVY.toSorted((a, b) => total[b[0]] / b[1] - total[a[0]] / a[1])[0]!;
  const who = total[measure] < perSecond ? undefined : describeBusiest(loads, measure);
  return who && `In the last minute, clients ${words(Math.round(total[measure]))} a second, ${who}`;
}

function describeUser(resource: Resource, loads: readonly LoadMember[]): string | undefined {
  const { holders, total } = summarizeLoad(loads, { limit: Number.POSITIVE_INFINITY });
  switch (resource) {
    case "space": {
      const who = total.bytesWritten < MIN_WRITTEN ? undefined : describeBusiest(loads, "bytesWritten");
      const rate = `${formatBytes(Math.round(total.bytesWritten))} a second`;
      return who && `In the last minute, clients sent ${rate} of writes, ${who}. If that is a fault, stop it first`;
    }
    case "time":
      return describeHeaviest(loads);
    case "memory of clients":
      return describeHolder(holders[0]);
    case "connections":
      return describeHolder(holders.toSorted((a, b) => b.connections - a.connections)[0]);
  }
}

function describeHolder(holder: LoadSummary["holders"][number] | undefined): string | undefined {
  if (holder === undefined) return undefined;
  const held = HELD.flatMap((kind) => (holder[kind] > 0 ? `${HELD_WORDS[kind] ?? kind}: ${holder[kind]}` : []));
  return `The largest holder is ${clientText(holder)}, with ${formatBytes(holder.bytes)} at ${holder.member} (${held.join(", ")})`;
}

/** Returns words such as "mostly from the address 10.0.0.5, for the key /a", or undefined if nothing stands out. */
function describeBusiest(loads: readonly LoadMember[], sort: LoadMeasure): string | undefined {
  const summary = summarizeLoad(loads, { sort, limit: 1 });
  const topOf = (dimension: LoadDimension, noun: string): string | undefined => {
    const [row] = summary[dimension];
    const share = (row?.rates[sort] ?? 0) / summary.total[sort];
    if (row === undefined || row.name.text.length === 0 || !(share >= MIN_SHARE)) return undefined;
    return `${Math.round(100 * Math.min(1, share))}% ${noun} ${dimension === "addresses" ? latin1FromBytes(row.name.text) : keyText(row.name)}`;
  };
  const keys = topOf("keys", "for the key") ?? topOf("prefixes", "for the prefix");
  const parts = [topOf("users", "from the user"), topOf("addresses", "from the address"), keys];
  return parts.filter((part) => part !== undefined).join(", ") || undefined;
}

function clientText({ user, address }: Readonly<Record<"user" | "address", string>>): string {
  const place = address === "" ? "a Unix socket" : `the address ${address}`;
  return user === "" ? place : `the user ${JSON.stringify(user)} at ${place}`;
}

/** The quotes keep a key's text apart from the advice around it. */
function keyText({ text, isCut }: LoadName): string {
  return JSON.stringify(`${decodeUtf8(text) ?? latin1FromBytes(text)}${isCut ? "..." : ""}`);
}
