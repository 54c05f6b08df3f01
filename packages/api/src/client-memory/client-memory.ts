/**
 * Keeps clients from killing the process by what they make it hold, so that a connection can hurt only itself:
 *
 * 1. Whatever a connection makes us hold is counted, at about its real size (costs.ts, connection-account.ts).
 * 2. Pressure falls on those that cause it. Stalled calls are dropped (backlogs.ts), and the largest holders can open
 *    nothing more (budget.ts). Idle watches and waiting locks are never ended.
 * 3. The operator always gets in (guests.ts).
 *
 * This file finds the holder of each connection and call, and reports a shortage.
 */
import { type BacklogClock, Backlogs } from "./backlogs.ts";
import { Budget, type Bytes, type MemoryLimits } from "./budget.ts";
import { ConnectionAccount } from "./connection-account.ts";
import type { ClientCosts, HeldKind } from "./costs.ts";
import { Guests } from "./guests.ts";
import { Holder, type HolderName, type HolderReport, largestOf } from "./holder.ts";
import { Holding, type HoldingDeps } from "./holding.ts";

type Log = Readonly<Record<"info" | "warn", (message: string, fields: Record<string, string | number>) => void>>;
export type ClientMemoryDeps = BacklogClock & { readonly logger: Log };

/** The budget counts as nearly used from the first of these parts, until its use falls below the second. */
const NEAR = { from: 0.7, until: 0.6 };
/** Dropped calls are logged at most this often. */
const DROP_LOG_MS = 10_000;

export class ClientMemory {
  readonly #costs: ClientCosts;
  readonly #deps: ClientMemoryDeps;
  readonly #budget: Budget;
  readonly #backlogs: Backlogs;
  readonly #guests = new Guests();
  readonly #users = new Map<string, Holder>();
  readonly #addresses = new Map<string, Holder>();
  readonly #holdingDeps: HoldingDeps;
  #wasNear = false;
  #loggedDrops = { count: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(costs: ClientCosts, deps: ClientMemoryDeps) {
    this.#costs = costs;
    this.#deps = deps;
    this.#budget = new Budget(costs.base);
    this.#backlogs = new Backlogs(this.#budget, deps);
    this.#holdingDeps = {
      costs,
      shared: new WeakMap(),
      onUnreadChanged: () => this.#backlogs.review(),
      onReleased: (holder) => this.#forgetIfEmpty(holder),
    };
  }

  /** The estimate of what all clients hold. */
  get held(): Readonly<Bytes> {
    const { open, unread } = this.#budget;
    return { heap: open.heap + unread.heap, process: open.process + unread.process };
  }

  /**
   * The percentage of the budget that is used, while that is near or above 100. Otherwise it is 0. Responses count only
   * if they are stalled, because a burst of them is no problem.
   */
  get shortage(): number {
    const part = this.#budget.partWith(this.#backlogs.stalled);
    return part >= (this.#wasNear ? NEAR.until : NEAR.from) ? Math.floor(100 * part) : 0;
  }

  /** While this is true, responses grow only where that frees memory soon. Watches then catch up from the store. */
  get hasMuchUnread(): boolean {
    return this.#budget.isHalfUnread;
  }

  get isBusy(): boolean {
    return this.#budget.isBusy;
  }

  /**
   * Sets the budget from the limits and the data, and logs when it is nearly used. Call it once a second, and ten times
   * a second while `isBusy`.
   */
  update(limits: MemoryLimits): void {
    this.#budget.update(limits);
    this.#backlogs.review();
    this.#guests.promote();
    this.#logShortage();
    this.#logDrops();
  }

  stop(): void {
    this.#backlogs.stop();
  }

  /**
   * Counts a new connection. Returns undefined if it must be refused.
   * @param close must close it.
   */
  connect(address: string, socket: "plain" | "tls", close: () => void): ConnectionAccount | undefined {
    const [name, nowMs] = [{ user: "", address }, this.#deps.now()];
    const isGuest = !this.#holderOf(name).admits("connections");
    if (isGuest && !this.#guests.makeRoom(address, nowMs)) return undefined;
    const holder = this.#holderOf(name);
    this.#addresses.set(address, holder);
    const socketBytes = [this.#costs.heap.connections, this.#costs.socket[socket]] as const;
    const onReleased = (): void => {
      this.#guests.delete(account);
      this.#forgetIfEmpty(holder);
    };
    const account = new ConnectionAccount({
      budget: this.#budget,
      backlogs: this.#backlogs,
      holder,
      socketBytes,
      close,
      onReleased,
    });
    if (isGuest) this.#guests.add(account, nowMs);
    else account.countSocket();
    return account;
  }

  /** Counts a new call that may stay open. Returns undefined if it must be refused. */
  open(name: HolderName, kind: HeldKind): Holding | undefined {
    const holder = this.#holderOf(name);
    if (!holder.admits(kind)) return undefined;
    if (name.user === "") this.#addresses.set(name.address, holder);
    else this.#users.set(name.user, holder);
    return new Holding(holder, kind, this.#holdingDeps);
  }

  largest(limit: number): HolderReport[] {
    return largestOf([...this.#users.values(), ...this.#addresses.values()], limit);
  }

  #holderOf(name: HolderName): Holder {
    const known = name.user === "" ? this.#addresses.get(name.address) : this.#users.get(name.user);
    return known ?? new Holder(name, this.#budget);
  }

  #forgetIfEmpty({ name: { user, address }, isEmpty }: Holder): void {
    if (!isEmpty) return;
    if (user === "") this.#addresses.delete(address);
    else this.#users.delete(user);
  }

  #logShortage(): void {
    if (this.#wasNear === this.shortage > 0) return;
    this.#wasNear = !this.#wasNear;
    const { logger } = this.#deps;
    if (this.#wasNear)
      logger.warn("clients hold nearly all the memory that they may; this is the largest", this.#top());
    else logger.info("clients no longer hold too much memory", {});
  }

  #logDrops(): void {
    const [{ dropped }, nowMs] = [this.#backlogs, this.#deps.now()];
    if (dropped === this.#loggedDrops.count || nowMs < this.#loggedDrops.atMs + DROP_LOG_MS) return;
    const fields = { dropped: dropped - this.#loggedDrops.count, ...this.#top() };
    this.#deps.logger.warn("ended calls whose clients did not read them; this is the largest holder", fields);
    this.#loggedDrops = { count: dropped, atMs: nowMs };
  }

  #top(): Record<string, string | number> {
    return Object.fromEntries(Object.entries(this.largest(1)[0] ?? {}).filter(([, value]) => value));
  }
}
