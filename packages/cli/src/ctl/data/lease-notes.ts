/** What `load` and `backup restore` say about the leases of the keys that they write. */
import { counted } from "../text.ts";
import { leaseText } from "./entries.ts";

const LISTED_LEASES = 10;

type Origin = "backup" | "input";

export function describeUnknownTtls(leases: readonly bigint[], ttl: number, origin: Origin = "backup"): string {
  const ids = leases.slice(0, LISTED_LEASES).map((id) => leaseText(id).padStart(16, "0"));
  return (
    `Warning: the ${origin} lacks the TTL of ${counted(leases.length, "lease")} with keys: ` +
    `${ids.join(", ")}${leases.length > ids.length ? ", ..." : ""}. ` +
    `Unless renewed, their keys expire after ${ttl} s; --unknown-ttl sets that time.`
  );
}

export function describeLostLeases(count: number): string {
  return `${counted(count, "lease")} ended meanwhile, so keys may be missing.`;
}
