/**
 * Holds the writes that seem to exceed a quota, until an exact check is possible. A write is held at most once, and
 * waits for two things:
 * - This member's earlier writes must finish, because they may use less quota than they reserved.
 * - This member must catch up to a read index, because clients may have deleted keys through other members.
 */
import type { Cancel } from "@quorate/base";
import { statusOf } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import type { Delay } from "../call-record/ports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { demandOf } from "./demand.ts";
import { MAX_DELAYED_BYTES, MAX_DELAYED_CALLS } from "./rates.ts";

/**
 * The share of the queue that one rule's writes may fill. A flood of writes to one prefix then leaves capacity for the
 * other rules.
 */
const RULE_SHARE = 0.2;

export type QuotaWaiter = { readonly account: CallRecord; readonly delay: Delay };

export type QuotaWaitsHost = {
  /** Returns the serial number of the oldest write in flight, or Infinity. */
  readonly oldestInFlight: () => number;
  /** Admits or refuses the writes whose wait is over. They are in order of arrival. */
  readonly decide: (waiters: readonly QuotaWaiter[]) => void;
};

type Size = { calls: number; bytes: number };

type Waiter = QuotaWaiter & {
  readonly rule: string;
  readonly bytes: number;
  readonly cancelTimer: Cancel;
  awaits: "read index" | "earlier writes" | "nothing";
};

export class QuotaWaits {
  readonly #server: EtcdServer;
  readonly #host: QuotaWaitsHost;
  /** The waiting writes by serial number. Callbacks capture only that number, so a cancelled request can be freed. */
  readonly #waiters = new Map<number, Waiter>();
  readonly #sizeByRule = new Map<string, Size>();
  #bytes = 0;
  #cancelTurn: Cancel | undefined = undefined;

  constructor(server: EtcdServer, host: QuotaWaitsHost) {
    this.#server = server;
    this.#host = host;
  }

  /**
   * Queues a write. Returns undefined if the queue is full.
   * @param serial must be greater than the serial numbers of all earlier writes.
   */
  add(account: CallRecord, rule: string, serial: number): Delay | undefined {
    const size = this.#sizeByRule.get(rule) ?? { calls: 0, bytes: 0 };
    if (isFull(size, RULE_SHARE) || isFull({ calls: this.#waiters.size, bytes: this.#bytes }, 1)) return undefined;
    const { timers, limits } = this.#server;
    const bytes = demandOf(account).heldBytes;
    const delay: Delay = { kind: "delayed", cancel: () => this.#remove(serial), onResume: undefined };
    // Wait for at most half of the request timeout. By default the response then arrives before etcdctl gives up, which
    // it does after five seconds.
    const cancelTimer = timers.after(limits.requestTimeoutMs / 2, () => this.#advance(serial, "nothing"));
    this.#waiters.set(serial, { account, delay, rule, bytes, cancelTimer, awaits: "read index" });
    this.#sizeByRule.set(rule, { calls: size.calls + 1, bytes: size.bytes + bytes });
    this.#bytes += bytes;
    this.#server.confirmRead(() => this.#advance(serial, "earlier writes"));
    return delay;
  }

  /** Checks for finished waits in the next turn, after the current turn's entries have been applied. */
  wake(): void {
    if (this.#waiters.size > 0) this.#cancelTurn ??= this.#server.timers.nextTurn(() => this.#sweep());
  }

  /** Ends the wait of every write whose rule is not in `rules`. */
  keepOnly(rules: ReadonlySet<string>): void {
    for (const [serial, { rule }] of this.#waiters) if (!rules.has(rule)) this.#advance(serial, "nothing");
  }

  stop(): void {
    for (const [serial, { delay }] of this.#waiters) {
      this.#remove(serial);
      delay.onResume?.(statusOf("Stopped"));
    }
    this.#cancelTurn?.();
  }

  #advance(serial: number, awaits: Waiter["awaits"]): void {
    const waiter = this.#waiters.get(serial);
    if (waiter === undefined || waiter.awaits === "nothing") return;
    waiter.awaits = awaits;
    this.wake();
  }

  #sweep(): void {
    this.#cancelTurn = undefined;
    const oldest = this.#host.oldestInFlight();
    const ready: Waiter[] = [];
    for (const [serial, waiter] of this.#waiters) {
      if (waiter.awaits === "read index" || (waiter.awaits === "earlier writes" && oldest < serial)) continue;
      this.#remove(serial);
      ready.push(waiter);
    }
    this.#host.decide(ready);
  }

  #remove(serial: number): void {
    const waiter = this.#waiters.get(serial);
    if (waiter === undefined) return;
    this.#waiters.delete(serial);
    waiter.cancelTimer();
    this.#bytes -= waiter.bytes;
    const size = this.#sizeByRule.get(waiter.rule)!;
    size.bytes -= waiter.bytes;
    if (--size.calls === 0) this.#sizeByRule.delete(waiter.rule);
  }
}

function isFull({ calls, bytes }: Size, share: number): boolean {
  return calls >= share * MAX_DELAYED_CALLS || bytes >= share * MAX_DELAYED_BYTES;
}
