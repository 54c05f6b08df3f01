/**
 * The network between clients and members. It owns the connections, and breaks them when a member's process exits or a
 * fault requires it. Like TCP, an open connection never loses or reorders data.
 */
import { assert, idToHex, type Prng } from "@quorate/base";
import type { ClientLink, ConnectOptions } from "../client/client-world.ts";
import { ClientConnection } from "./client-connection.ts";
import type { CallHost } from "./client-session.ts";
import type { Timeline } from "./event-queue.ts";
import { Path, type PathDelays } from "./network-path.ts";

/** Open connections to one member. */
const MAX_CONNECTIONS = 10_000;

type Way = "up" | "down";

export class ClientNetwork {
  readonly #timeline: Timeline;
  readonly #random: Prng;
  readonly #delays: PathDelays;
  readonly #processOf: (member: bigint) => CallHost | undefined;
  readonly #members = new Map<bigint, { readonly open: Set<ClientConnection>; made: number }>();

  /** @param processOf returns the member's process that accepts connections now, if any. */
  constructor(
    timeline: Timeline,
    random: Prng,
    delays: PathDelays,
    processOf: (member: bigint) => CallHost | undefined,
  ) {
    this.#timeline = timeline;
    this.#random = random;
    this.#delays = delays;
    this.#processOf = processOf;
  }

  /** Creates a connection, which is dialled on first use. */
  connect(member: bigint, { link, onLost }: ConnectOptions = {}): ClientConnection {
    const connections = this.#members.getOrInsertComputed(member, () => ({ open: new Set(), made: 0 }));
    assert(connections.open.size < MAX_CONNECTIONS, "clients close their connections");
    const random = this.#random.fork(`${idToHex(member)}#${connections.made++}`);
    const timeline = this.#timeline;
    const path = (way: Way): Path =>
      new Path(timeline, random.fork(way), this.#delaysOf(link, way), link?.distant?.[way]);
    const connection: ClientConnection = new ClientConnection(member, {
      timeline,
      route: { up: path("up"), down: path("down") },
      process: () => this.#processOf(member),
      onLost,
      // The other connections belong to checks, which have no means to notice a silent death.
      mayBeForgotten: link !== undefined,
      onClosed: () => void connections.open.delete(connection),
    });
    connections.open.add(connection);
    return connection;
  }

  /** Call it once when a process exits, before the member's next one starts. */
  processEnded(member: bigint): void {
    for (const connection of this.#to(member)) connection.processEnded();
  }

  /** Breaks all connections to a member. Their calls end with Unavailable. */
  reset(member: bigint): void {
    for (const connection of this.#to(member)) connection.reset();
  }

  /** Each connection of the product's clients dies silently with this chance. */
  forget(share: number): void {
    for (const { open } of this.#members.values()) for (const connection of open) connection.forget(share);
  }

  #to(member: bigint): Iterable<ClientConnection> {
    return this.#members.get(member)?.open ?? [];
  }

  #delaysOf(link: ClientLink | undefined, way: Way): PathDelays {
    if (link === undefined) return this.#delays;
    const { meanDelayMs } = this.#delays;
    const minDelayMs = link.distant?.delayMs ?? this.#delays.minDelayMs;
    const timeline = this.#timeline;
    return {
      meanDelayMs,
      get minDelayMs() {
        return minDelayMs + Math.max(link.stalledUntilMs - timeline.nowMs, way === "down" ? link.lagMs : 0);
      },
    };
  }
}
