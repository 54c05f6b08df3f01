/** What one user or address holds, and the ranking of the largest holders. */
import { addBytes, type Budget, type Bytes, noBytes } from "./budget.ts";
import { HELD_KINDS, type HeldKind } from "./costs.ts";

/** A holder is a user if there is one, and otherwise an address. */
export type HolderName = { readonly user: string; readonly address: string };
export type HolderReport = HolderName & Readonly<Record<HeldKind | "events" | "bytes", number>>;

const NONE = { connections: 0, streams: 0, renewals: 0, locks: 0, observers: 0, watches: 0, events: 0 };

export class Holder {
  readonly name: HolderName;
  readonly counts: Record<HeldKind | "events", number> = { ...NONE };
  /** All that it holds, for reports. */
  readonly bytes: Bytes = noBytes();
  /** Each kind is admitted by its own size, so that a client that leaks watches can still renew its leases. */
  readonly #bytesOf: Partial<Record<HeldKind, Bytes>> = {};
  readonly #budget: Budget;

  constructor(name: HolderName, budget: Budget) {
    this.name = name;
    this.#budget = budget;
  }

  get isEmpty(): boolean {
    return HELD_KINDS.every((kind) => this.counts[kind] === 0);
  }

  admits(kind: HeldKind): boolean {
    return this.#budget.admits(this.#bytesOf[kind] ?? noBytes());
  }

  /** Adds things of a kind, or removes them if the numbers are negative. */
  add(kind: HeldKind, count: number, heapBytes: number, otherBytes: number): void {
    this.counts[kind] += count;
    this.#bytesOf[kind] ??= noBytes();
    addBytes(this.#bytesOf[kind], heapBytes, otherBytes);
    this.addOpen(heapBytes, otherBytes);
  }

  addOpen(heapBytes: number, otherBytes: number): void {
    addBytes(this.bytes, heapBytes, otherBytes);
    addBytes(this.#budget.open, heapBytes, otherBytes);
  }

  addUnread(heapBytes: number, otherBytes: number): void {
    addBytes(this.bytes, heapBytes, otherBytes);
    addBytes(this.#budget.unread, heapBytes, otherBytes);
  }
}

/** Returns the holders with the most memory, largest first, followed by those with the most connections. */
export function largestOf(holders: readonly Holder[], limit: number): HolderReport[] {
  const byMemory = topOf(holders, limit, ({ bytes }) => bytes.process);
  const byConnections = topOf(holders, limit, ({ counts }) => counts.connections);
  return Array.from(new Set([...byMemory, ...byConnections]), ({ name, counts, bytes }) => ({
    ...name,
    ...counts,
    streams: counts.streams + counts.renewals,
    bytes: Math.round(bytes.process),
  }));
}

/** Returns the holders with the largest sizes above 0, largest first. There may be too many holders to sort them. */
function topOf(holders: readonly Holder[], limit: number, sizeOf: (holder: Holder) => number): Holder[] {
  const top: Holder[] = [];
  for (const holder of holders) {
    const [size, last] = [sizeOf(holder), top[limit - 1]];
    if (size <= (last === undefined ? 0 : sizeOf(last))) continue;
    top.splice(top.findLastIndex((other) => sizeOf(other) >= size) + 1, 0, holder);
    top.splice(limit);
  }
  return top;
}
