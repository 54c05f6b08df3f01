/**
 * A round-robin queue with two levels. Clients take turns, and the connections of each client also take turns. The
 * items of one connection stay in order.
 */
import { RingQueue } from "@quorate/base";

export type Sender = {
  /** Identifies the client, as "user@address". */
  readonly client: string;
  readonly connection: number;
};

/** The queue needs no limit of its own: its items are open calls, which each connection already limits. */
const MAX_QUEUED = Number.MAX_SAFE_INTEGER;

export class FairQueue<T extends Sender> {
  /** The queues by client and connection. Both maps iterate in round-robin order, and contain no empty values. */
  readonly #clients = new Map<string, Map<number, RingQueue<T>>>();
  #length = 0;

  get length(): number {
    return this.#length;
  }

  hasClient({ client }: Sender): boolean {
    return this.#clients.has(client);
  }

  hasConnection({ client, connection }: Sender): boolean {
    return this.#clients.get(client)?.has(connection) === true;
  }

  push(item: T): void {
    const connections = this.#clients.get(item.client) ?? new Map<number, RingQueue<T>>();
    const items = connections.getOrInsertComputed(item.connection, () => new RingQueue<T>(MAX_QUEUED));
    items.push(item);
    this.#clients.set(item.client, connections);
    this.#length++;
  }

  /**
   * Removes and returns the next item. If `mayTake` returns false, the item stays queued and the turn passes to the
   * next client.
   */
  shift(mayTake?: (item: T) => boolean): T | undefined {
    const [connections] = this.#clients.values();
    const [items] = connections?.values() ?? [];
    const next = items?.peek();
    if (connections === undefined || items === undefined || next === undefined) return undefined;
    const taken = mayTake?.(next) === false ? undefined : items.shift();
    if (taken !== undefined) this.#length--;
    connections.delete(next.connection);
    if (items.length > 0) connections.set(next.connection, items);
    this.#clients.delete(next.client);
    if (connections.size > 0) this.#clients.set(next.client, connections);
    return taken;
  }
}
