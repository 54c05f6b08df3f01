/** Counts the accepted connections of all ports against the limit of open files. Like the limit, it is per process. */
import { closeSync, openSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { hasCode } from "@quorate/base";
import { Admission } from "./admission.ts";
import { type DescriptorShares, descriptorShares } from "./descriptor-shares.ts";
import { isTlsSocket } from "./node-is-tls.ts";

export type PortKind = "client" | "peer";

/** A port with up to this many connections may use the spare descriptors. */
const QUIET_PORT_CONNECTIONS = 8;

class DescriptorBudget {
  readonly limit: number = openFileLimit();
  readonly shares: DescriptorShares = descriptorShares(this.limit);
  readonly #clients = poolOf(this.shares.clients);
  readonly #spare = poolOf(this.shares.spare);
  readonly #peers = poolOf(this.shares.peers);
  readonly #pools = new WeakMap<Socket, Admission<Socket>>();

  /**
   * Counts a connection until it closes, evicting a silent one if needed. If none can be, closes it and returns false.
   */
  admit(socket: Socket, kind: PortKind, connectionsOfPort: number): boolean {
    // One server may hand a connection to another, as it is or wrapped in TLS.
    if (this.#pools.has(socket) || isTlsSocket(socket)) return true;
    const usesSpare = !this.#clients.hasCapacity && connectionsOfPort <= QUIET_PORT_CONNECTIONS;
    const forClients = usesSpare ? this.#spare : this.#clients;
    const pool = kind === "peer" ? this.#peers : forClients;
    if (!pool.enter(socket)) return false;
    this.#pools.set(socket, pool);
    socket.once("close", () => pool.leave(socket));
    return true;
  }

  /** Whether new clients are turned away. The limit may also have been lowered, or used up otherwise. */
  get isExhausted(): boolean {
    return !this.#clients.hasCapacity || (Number.isFinite(this.limit) && !canOpenFile());
  }

  /** From now on the connection is not closed for a new one. */
  prove(socket: Socket): void {
    this.#pools.get(socket)?.prove(socket);
  }
}

let budget: DescriptorBudget | undefined;

export function descriptorBudget(): DescriptorBudget {
  budget ??= new DescriptorBudget();
  return budget;
}

function canOpenFile(): boolean {
  try {
    closeSync(openSync("/dev/null", "r"));
    return true;
  } catch (error) {
    return !hasCode(error, "EMFILE") && !hasCode(error, "ENFILE");
  }
}

function poolOf(size: number): Admission<Socket> {
  return new Admission({ maxConnections: size, maxNewcomers: size });
}

/** Infinite if the system does not report it. Node raises the soft limit to the hard one at startup. */
function openFileLimit(): number {
  try {
    const soft = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
