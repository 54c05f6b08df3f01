/** The cost of a peer's response follows the bytes, however they are split. */
import { once } from "node:events";
import { createServer } from "node:net";
import { it } from "node:test";
import { checkChunking, listenOnLoopback } from "@quorate/testkit";
import { PeerClient } from "./node-peer-client.ts";

it("server/peers/node-chunking", (t) =>
  checkChunking("server/src/peers/node-chunking", async (splitter, payload) => {
    const [server, client] = [createServer(), new PeerClient(undefined)];
    t.after(() => server.close() && client.close());
    const url = `http://127.0.0.1:${await listenOnLoopback(server)}`;
    const reply = client.ask({ method: "GET", url, path: "/", timeoutMs: 600_000 });
    const [socket] = await once(
      server.on("connection", (one) => one.resume()),
      "connection",
    );
    await splitter.sendChunked(socket, "HTTP/1.1 200 OK", payload);
    return (await reply).body;
  }));
