/** Starts the servers of tests. */
import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";

/** Listens on 127.0.0.1, by default on any free port, and returns the port. */
export async function listenOnLoopback(server: Server, port = 0): Promise<number> {
  await once(server.listen(port, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
