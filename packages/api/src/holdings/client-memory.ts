/**
 * The budget for the memory that clients hold, which keeps a client that leaks from killing the process. The memory is
 * estimated from counts and never measured, so garbage and the memory of an embedding program do not count.
 *
 * Below the budget, nothing is refused. Above it lies a reserve of a quarter of the budget. A holder may open more only
 * while it holds less than four times what is left of that reserve. So a single leak stops at the budget, many leaks
 * stop before the end of the reserve, and smaller holders can always go on. These are the dynamic thresholds that
 * switches use for their buffers (Choudhury and Hahne, 1998).
 *
 * Unread responses can wait at no loss, and an honest client has many of them in a burst. So they are held back well
 * below the budget, where nothing else of their holder is refused yet.
 *
 * Nothing that is open is ever closed here.
 */
import { type ClientCosts, HELD_KINDS, type HeldKind } from "./costs.ts";

/** A holder is a user if there is one, and otherwise an address. */
export type HolderName = { readonly user: string; readonly address: string };
export type HolderReport = HolderName & Readonly<Record<HeldKind | "bytes", number>>;

const LIMITS = ["heap", "process"] as const;
type Limit = (typeof LIMITS)[number];
type Bytes = Record<Limit, number>;

/** Each limit of the memory, and the part that stored data takes. */
export type MemoryLimits = Readonly<Record<Limit, { readonly limitBytes: number; readonly dataBytes: number }>>;

type Log = Readonly<Record<"info" | "warn", (message: string, fields: Record<string, string | number>) => void>>;

/** The program, its data and its clients may together take this share of each limit. Requests need the rest. */
const CEILING: Readonly<Bytes> = { heap: 0.55, process: 0.7 };
/** However much the data takes, clients may hold this share of each limit. */
const MIN_BUDGET = 0.08;
const RESERVE = 0.25;
/** The process grows by this many bytes for each live byte of the heap, because the heap also has garbage. */
const PROCESS_PER_HEAP_BYTE = 2;
/**
 * A kind is not refused while it is less than this part of what its holder has. So a client that leaks watches can
 * still renew its leases, and an operator on the same machine can still connect.
 */
const MINOR_PART = { connections: 1 / 10, others: 1 / 32 };
/**
 * Unread responses stop at these shares of the memory that everything else leaves free. Queued events stop first,
 * because their watches can catch up from the store, whereas a caller waits for each response.
 */
const UNREAD_SHARE = { queuedEvents: 0.2, responses: 0.4 };
/** The budget counts as nearly used from the first of these parts, until its use falls below the second. */
const NEAR = { from: 0.7, until: 0.6 };

class Holder {
  readonly name: HolderName;
  readonly bytes: Bytes = { heap: 0, process: 0 };
  /** The part of `bytes` that is of the kind "events". */
  readonly unread: Bytes = { heap: 0, process: 0 };
  readonly counts: Record<HeldKind, number> = noneOfEach();
  readonly processBytes: Record<HeldKind, number> = noneOfEach();
  /** The callbacks of `onceRead`. There is no map while none waits. */
  waiting: Map<Holding, () => void> | undefined;

  constructor(name: HolderName) {
    this.name = name;
  }
}

/** One connection or call, with all that it holds. After `release`, it ignores every change. */
export interface Holding {
  /** Whether the holder may have more of this kind. */
  admits(kind: HeldKind): boolean;
  /** Whether a watch stream that its client does not read may queue more events. */
  admitsQueuedEvents(): boolean;
  /** Whether a connection that has `unreadBytes` of unread responses may get a further large one. */
  admitsResponse(unreadBytes: number): boolean;
  /** Calls `wake` once, when the holder has read enough for a further response. It must only schedule work. */
  onceRead(wake: () => void): void;
  /** How many things of this kind the holder has, in all its connections and calls. */
  countOf(kind: HeldKind): number;
  /** Adds things of a kind, or removes them if the numbers are negative. The bytes come on top of their usual cost. */
  add(kind: "watches" | "events", count: number, heapBytes: number, otherBytes: number): void;
  /** Sets how many bytes of responses wait in the transport, because the client does not read them. */
  setUnread(bytes: number): void;
  release(): void;
}

export class ClientMemory {
  readonly costs: ClientCosts;
  readonly #logger: Log;
  readonly #users = new Map<string, Holder>();
  readonly #addresses = new Map<string, Holder>();
  readonly #held: Bytes = { heap: 0, process: 0 };
  /** The part of `#held` that is of the kind "events". */
  readonly #unread: Bytes = { heap: 0, process: 0 };
  /** There is no budget until the first `update`. */
  readonly #budget: Bytes = { heap: Number.POSITIVE_INFINITY, process: Number.POSITIVE_INFINITY };
  #wasNear = false;

  constructor(costs: ClientCosts, logger: Log) {
    this.costs = costs;
    this.#logger = logger;
  }

  /** The estimate of what all clients hold. */
  get held(): Readonly<Bytes> {
    return this.#held;
  }

  /** The percentage of the budget that is used, while that is near or above 100. Otherwise it is 0. */
  get shortage(): number {
    const part = Math.max(this.#held.heap / this.#budget.heap, this.#held.process / this.#budget.process);
    return part >= (this.#wasNear ? NEAR.until : NEAR.from) ? Math.floor(100 * part) : 0;
  }

  /** Sets the budget from the limits and the data, and logs when it is nearly used. Call it about once a second. */
  update(limits: MemoryLimits): void {
    for (const limit of LIMITS) {
      const { limitBytes, dataBytes } = limits[limit];
      const left = (CEILING[limit] * limitBytes - this.costs.base[limit] - dataBytes) / (1 + RESERVE);
      // Data that grows must not take away the reserve, or a leak of long ago would lock out all clients.
      const taken = Math.min(this.#budget[limit], this.#held[limit] - this.#unread[limit]);
      this.#budget[limit] = Math.max(left, MIN_BUDGET * limitBytes, taken);
    }
    const { shortage } = this;
    if (this.#wasNear === shortage > 0) return;
    this.#wasNear = shortage > 0;
    if (shortage === 0) return this.#logger.info("clients no longer hold too much memory", {});
    const largest = Object.entries(this.largest(1)[0] ?? {}).filter(([, value]) => value);
    this.#logger.warn(
      "clients hold nearly all the memory that they may; this is the largest",
      Object.fromEntries(largest),
    );
  }

  /** Counts a new connection or call. Returns undefined if it must be refused. */
  open(name: HolderName, kind: HeldKind, heapBytes = 0, otherBytes = 0): Holding | undefined {
    const [holders, key] = name.user === "" ? [this.#addresses, name.address] : [this.#users, name.user];
    const holder = holders.get(key) ?? new Holder(name);
    if (!this.#admits(holder, kind)) return undefined;
    holders.set(key, holder);
    const holding = new OpenHolding(this.#ledger, holder);
    holding.add(kind, 1, heapBytes, otherBytes);
    return holding;
  }

  /** Returns the holders with the most memory, largest first, followed by those with the most connections. */
  largest(limit: number): HolderReport[] {
    const all = [...this.#users.values(), ...this.#addresses.values()];
    const byMemory = topOf(all, limit, ({ bytes }) => bytes.process);
    const byConnections = topOf(all, limit, ({ counts }) => counts.connections);
    return Array.from(new Set([...byMemory, ...byConnections]), ({ name, counts, bytes }) => ({
      ...name,
      ...counts,
      streams: counts.streams + counts.renewals,
      bytes: bytes.process,
    }));
  }

  readonly #ledger: Ledger = {
    admits: (holder, kind) => this.#admits(holder, kind),
    admitsQueuedEvents: (holder) => LIMITS.every((limit) => this.#unreadLeft(holder, "queuedEvents", limit) > 0),
    admitsResponse: (holder, unreadBytes) => this.#admitsResponse(holder, unreadBytes),
    heapBytesOf: (kind) => this.costs.heap[kind],
    book: (holder, kind, { count, heap, process }) => {
      holder.counts[kind] += count;
      holder.processBytes[kind] += process;
      holder.bytes.heap += heap;
      holder.bytes.process += process;
      this.#held.heap += heap;
      this.#held.process += process;
      if (kind !== "events") return;
      holder.unread.heap += heap;
      holder.unread.process += process;
      this.#unread.heap += heap;
      this.#unread.process += process;
      if (process < 0) this.#wake(holder);
    },
    forgetIfEmpty: ({ name: { user, address }, counts }) => {
      if (HELD_KINDS.some((kind) => counts[kind] > 0)) return;
      if (user === "") this.#addresses.delete(address);
      else this.#users.delete(user);
    },
  };

  #admits(holder: Holder, kind: HeldKind): boolean {
    return this.#fits(holder, kind, "heap") && this.#fits(holder, kind, "process");
  }

  /**
   * A holder that has read everything always gets a response, whatever the others leave unread. A connection takes at
   * most half of what its holder has left, so that a stalled one leaves capacity for the others.
   */
  #admitsResponse(holder: Holder, unreadBytes: number): boolean {
    return holder.unread.process === 0 || unreadBytes < this.#unreadLeft(holder, "responses", "process");
  }

  #wake(holder: Holder): void {
    const { waiting } = holder;
    if (waiting === undefined || !this.#admitsResponse(holder, 0)) return;
    holder.waiting = undefined;
    for (const wake of waiting.values()) wake();
  }

  /** How many more unread bytes the holder may have. As in the reserve, a large holder leaves a part to the others. */
  #unreadLeft({ unread }: Holder, use: keyof typeof UNREAD_SHARE, limit: Limit): number {
    const allUnread = this.#unread[limit];
    return UNREAD_SHARE[use] * (this.#free(limit) + allUnread) - allUnread - RESERVE * unread[limit];
  }

  /** What is left of the budget and the reserve together. */
  #free(limit: Limit): number {
    return (1 + RESERVE) * this.#budget[limit] - this.#held[limit];
  }

  #fits({ bytes, processBytes }: Holder, kind: HeldKind, limit: Limit): boolean {
    const free = this.#free(limit);
    // Unread responses grow without being admitted, so they can pass the reserve. They must not lock out clients that
    // read theirs.
    const left = processBytes.events > 0 ? free : Math.max(free, (free + this.#unread[limit]) / 2);
    const ofKind = processBytes[kind] + (kind === "connections" || kind === "streams" ? processBytes.events : 0);
    const minorPart = MINOR_PART[kind === "connections" ? kind : "others"];
    return bytes[limit] * RESERVE < left || (left > 0 && ofKind < minorPart * bytes.process);
  }
}

type Amount = Bytes & { count: number };

/** What a holding needs of its `ClientMemory`. */
type Ledger = {
  admits(holder: Holder, kind: HeldKind): boolean;
  admitsQueuedEvents(holder: Holder): boolean;
  admitsResponse(holder: Holder, unreadBytes: number): boolean;
  heapBytesOf(kind: HeldKind): number;
  book(holder: Holder, kind: HeldKind, amount: Readonly<Amount>): void;
  forgetIfEmpty(holder: Holder): void;
};

class OpenHolding implements Holding {
  readonly #ledger: Ledger;
  /** It is undefined after the release. */
  #holder: Holder | undefined;
  readonly #amounts: Partial<Record<HeldKind, Amount>> = {};
  #unreadBytes = 0;

  constructor(ledger: Ledger, holder: Holder) {
    this.#ledger = ledger;
    this.#holder = holder;
  }

  admits(kind: HeldKind): boolean {
    return this.#holder === undefined || this.#ledger.admits(this.#holder, kind);
  }

  admitsQueuedEvents(): boolean {
    return this.#holder === undefined || this.#ledger.admitsQueuedEvents(this.#holder);
  }

  admitsResponse(unreadBytes: number): boolean {
    return this.#holder === undefined || this.#ledger.admitsResponse(this.#holder, unreadBytes);
  }

  onceRead(wake: () => void): void {
    if (this.#holder === undefined) return;
    this.#holder.waiting ??= new Map();
    this.#holder.waiting.set(this, wake);
  }

  countOf(kind: HeldKind): number {
    return this.#holder?.counts[kind] ?? 0;
  }

  add(kind: HeldKind, count: number, heapBytes: number, otherBytes: number): void {
    if (this.#holder === undefined) return;
    const heap = count * this.#ledger.heapBytesOf(kind) + heapBytes;
    const process = PROCESS_PER_HEAP_BYTE * heap + otherBytes;
    this.#amounts[kind] ??= { count: 0, heap: 0, process: 0 };
    const own = this.#amounts[kind];
    own.count += count;
    own.heap += heap;
    own.process += process;
    this.#ledger.book(this.#holder, kind, { count, heap, process });
  }

  setUnread(bytes: number): void {
    // A response stays in memory whole while any part of it is unread, so the bytes count twice.
    if (bytes !== this.#unreadBytes) this.add("events", 0, 0, 2 * (bytes - this.#unreadBytes));
    this.#unreadBytes = bytes;
  }

  release(): void {
    const holder = this.#holder;
    if (holder === undefined) return;
    this.#holder = undefined;
    holder.waiting?.delete(this);
    for (const kind of HELD_KINDS) {
      const own = this.#amounts[kind];
      if (own) this.#ledger.book(holder, kind, { count: -own.count, heap: -own.heap, process: -own.process });
    }
    this.#ledger.forgetIfEmpty(holder);
  }
}

function noneOfEach(): Record<HeldKind, number> {
  return { connections: 0, streams: 0, renewals: 0, locks: 0, observers: 0, watches: 0, events: 0 };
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
