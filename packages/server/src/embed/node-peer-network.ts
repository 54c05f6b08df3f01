/**
 * Simulates network partitions in an embedded cluster. Every peer connection is opened by some member's dialer, so
 * wrapping the dialers gives control over all peer traffic. A partition does not affect the connections between members
 * on the same side.
 */
import type { Socket } from "node:net";
import { parseMemberUrl } from "@quorate/base";
import type { Dialer } from "@quorate/rafthttp";

/** The connections that one member has opened to another. */
type Link = { isCut: boolean; readonly sockets: Set<Socket> };

/** Dial options whose DNS lookup never finishes. As in a real partition, the dial is neither accepted nor refused. */
const UNREACHABLE = { hostname: "partitioned.invalid", lookup: (): void => {} };

/** Members are identified by their peer URLs. */
export class PeerNetwork {
  readonly #links = new Map<string, Link>();

  /** Wraps the dialer of the member at `from`. */
  attach(from: string, dialer: Dialer): Dialer {
    return {
      open: (to, options, own) => {
        const link = this.#link(from, to);
        const { isCut } = link;
        const request = dialer.open(to, isCut ? { ...options, ...UNREACHABLE } : options, own);
        return request.on("socket", (socket) => {
          if (isCut && !link.isCut) socket.destroy();
          else track(link, socket);
        });
      },
      close: dialer.close,
    };
  }

  cut(one: string, other: string): void {
    for (const link of [this.#link(one, other), this.#link(other, one)]) {
      link.isCut = true;
      for (const socket of link.sockets) silence(socket);
    }
  }

  /**
   * Ends all partitions. The connections that were cut have lost bytes, so they are closed. The members then reconnect.
   */
  heal(): void {
    for (const link of this.#links.values()) {
      if (link.isCut) for (const socket of link.sockets) socket.destroy();
      link.isCut = false;
    }
  }

  #link(from: string, to: string): Link {
    const key = `${normalized(from)} ${normalized(to)}`;
    return this.#links.getOrInsertComputed(key, () => ({ isCut: false, sockets: new Set() }));
  }
}

function track({ isCut, sockets }: Link, socket: Socket): void {
  if (isCut) silence(socket);
  // The socket may be tracked already, because HTTP keep-alive reuses it for several requests.
  if (sockets.has(socket)) return;
  sockets.add(socket);
  socket.once("close", () => sockets.delete(socket));
}

/**
 * Drops all traffic in both directions, but leaves the connection open. Each end therefore notices the partition only
 * through its own timeouts. `pause` and `cork` would not work here, because node:http undoes them.
 */
function silence(socket: Socket): void {
  socket.push = () => false;
  socket._write = () => {};
  socket._writev = () => {};
}

function normalized(url: string): string {
  const parsed = parseMemberUrl(url);
  return "problem" in parsed ? url : parsed.value.text;
}
