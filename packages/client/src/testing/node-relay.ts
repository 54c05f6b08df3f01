/**
 * A TCP relay on loopback that tests can tell to drop data. It sits between a client and a member, or between peers.
 */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { urlOf } from "@quorate/harness";
import { freePort } from "@quorate/testkit";

/** `sender` is the member id in the headers of a peer's requests. */
type Link = { readonly sockets: readonly Socket[]; sender: bigint | undefined };

export class Relay {
  readonly url: string;
  responseBytes = 0;
  /** Responses arrive this much later. */
  delayMs = 0;
  readonly #server: Server;
  readonly #links = new Set<Link>();
  #loses: "nothing" | "responses" | "everything" = "nothing";
  #blockedSender: bigint | undefined;
  #onRequest: ((chunk: Buffer) => void) | undefined;

  private constructor(port: number, target: number) {
    this.url = urlOf(port);
    this.#server = createServer({ noDelay: true }, (socket) => this.#accept(socket, target)).listen(port, "127.0.0.1");
  }

  static async start(target: number, port?: number): Promise<Relay> {
    const relay = new Relay(port ?? (await freePort()), target);
    await once(relay.#server, "listening");
    return relay;
  }

  /** Discards data silently, and keeps the connections open. */
  lose(what: "responses" | "everything"): void {
    this.#loses = what;
  }

  /** Calls `lose` just before it would pass on a request that contains `text`, and then resolves. */
  loseFrom(text: string, what: "responses" | "everything"): Promise<void> {
    return new Promise((resolve) => {
      this.#onRequest = (chunk) => {
        if (!chunk.includes(text)) return;
        this.#onRequest = undefined;
        this.lose(what);
        resolve();
      };
    });
  }

  /** Holds back the data of the open connections, while new ones work. Returns a function that ends the stall. */
  stall(): () => void {
    const stalled = [...this.#links].flatMap(({ sockets }) => sockets.map((socket) => socket.pause()));
    return () => {
      for (const socket of stalled) socket.resume();
    };
  }

  /** Discards the requests of one peer. */
  block(sender: bigint): void {
    this.#blockedSender = sender;
  }

  /** Resets all connections, and lets new ones work. */
  reset(): void {
    this.#loses = "nothing";
    this.#blockedSender = undefined;
    for (const { sockets } of this.#links) for (const socket of sockets) socket.destroy();
  }

  close(): void {
    this.#server.close();
    this.reset();
  }

  #accept(near: Socket, target: number): void {
    const far = connect({ host: "127.0.0.1", port: target, noDelay: true });
    const link: Link = { sockets: [near, far], sender: undefined };
    this.#links.add(link);
    const isBlocked = (): boolean => link.sender !== undefined && link.sender === this.#blockedSender;
    near.on("data", (chunk: Buffer) => {
      const id = /^x-server-from: ([\da-f]+)\r$/im.exec(chunk.toString("latin1", 0, 1_000))?.[1];
      if (id !== undefined) link.sender = BigInt(`0x${id}`);
      this.#onRequest?.(chunk);
      if (this.#loses !== "everything" && !isBlocked()) far.write(chunk);
    });
    far.on("data", (chunk: Buffer) => {
      this.responseBytes += chunk.length;
      if (this.#loses !== "nothing" || isBlocked()) return;
      if (this.delayMs === 0) near.write(chunk);
      else setTimeout(() => near.write(chunk), this.delayMs);
    });
    const end = (): void => {
      this.#links.delete(link);
      for (const socket of link.sockets) socket.destroySoon();
    };
    for (const socket of link.sockets) socket.on("error", end).on("close", end);
  }
}
