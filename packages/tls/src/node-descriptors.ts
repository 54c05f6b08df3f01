/** Counts accepted connections against the process's limit of open files. All ports of the process share the count. */
import { closeSync, openSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { hasCode } from "@quorate/base";
import { Admission } from "./admission.ts";
import { type DescriptorShares, descriptorShares } from "./descriptor-shares.ts";
import { isTlsSocket } from "./node-is-tls.ts";

export type PortKind = "client" | "peer";

/** When the descriptors for clients run out, a port with at most this many connections may use a small reserve. */
const QUIET_PORT_CONNECTIONS = 8;
/**
 * An address with over half of the connections cannot take this last part of the descriptors for clients. So while one
 * client leaks connections, the others and `status` can still connect.
 */
const PART_FOR_OTHERS = 1 / 16;

class DescriptorBudget {
  readonly limit: number = openFileLimit();
  readonly shares: DescriptorShares = descriptorShares(this.limit);
  readonly #clients = poolOf(this.shares.clients);
  readonly #spare = poolOf(this.shares.spare);
  readonly #peers = poolOf(this.shares.peers);
  readonly #pools = new WeakMap<Socket, Admission<Socket>>();
  /** The proven connections in `#clients`, in all and by their address. */
  readonly #proven = new Set<Socket>();
  readonly #provenAt = new Map<string, number>();

  /**
   * Counts a connection until it closes. At the limit it evicts a connection that has not sent a request yet. If there
   * is no such connection, it closes the new connection and returns false. In both cases it calls `onFull`.
   */
  admit(socket: Socket, kind: PortKind, connectionsOfPort: number, onFull?: () => void): boolean {
    // Do not count a connection twice when one server passes it to another, either directly or wrapped in TLS.
    if (this.#pools.has(socket) || isTlsSocket(socket)) return true;
    const hasTooMany = kind === "client" && this.#hasTooMany(socket.remoteAddress ?? "");
    const usesSpare = (hasTooMany || !this.#clients.hasCapacity) && connectionsOfPort <= QUIET_PORT_CONNECTIONS;
    if (hasTooMany && !usesSpare) {
      onFull?.();
      socket.destroy();
      return false;
    }
    const forClients = usesSpare ? this.#spare : this.#clients;
    const pool = kind === "peer" ? this.#peers : forClients;
    if (pool.isFull) onFull?.();
    if (!pool.enter(socket)) return false;
    this.#pools.set(socket, pool);
    socket.once("close", () => pool.leave(socket));
    return true;
  }

  /**
   * Whether new clients are refused. It also tries to open a file, because the limit may have been lowered since
   * startup, or something else may have used up the descriptors.
   */
  get isExhausted(): boolean {
    if (this.#isNearlyFull && [...this.#provenAt.keys()].some((address) => this.#hasTooMany(address))) return true;
    return !this.#clients.hasCapacity || (Number.isFinite(this.limit) && !canOpenFile());
  }

  /** Marks the connection as legitimate, so that it is never closed to admit another. */
  prove(socket: Socket): void {
    const pool = this.#pools.get(socket);
    pool?.prove(socket);
    if (pool !== this.#clients || this.#proven.has(socket) || socket.destroyed) return;
    const address = socket.remoteAddress ?? "";
    this.#proven.add(socket);
    this.#provenAt.set(address, (this.#provenAt.get(address) ?? 0) + 1);
    socket.once("close", () => {
      this.#proven.delete(socket);
      const left = this.#provenAt.get(address)! - 1;
      if (left > 0) this.#provenAt.set(address, left);
      else this.#provenAt.delete(address);
    });
  }

  get #isNearlyFull(): boolean {
    return this.#proven.size >= (1 - PART_FOR_OTHERS) * this.shares.clients;
  }

  #hasTooMany(address: string): boolean {
    return this.#isNearlyFull && 2 * (this.#provenAt.get(address) ?? 0) > this.#proven.size;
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

/** Returns the limit of open files, or Infinity if it is unknown. Node raises it to the hard limit at startup. */
function openFileLimit(): number {
  try {
    const soft = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
