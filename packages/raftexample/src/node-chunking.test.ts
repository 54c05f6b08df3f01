/** The cost of a PUT's body follows the bytes, however they are split. */
import { once } from "node:events";
import { connect } from "node:net";
import { it } from "node:test";
import { silentLogger, silentTrace } from "@quorate/base";
import { checkChunking, listenOnLoopback } from "@quorate/testkit";
import { createHttpApi } from "./node-http-api.ts";

it("raftexample/node-chunking", (t) =>
  checkChunking("raftexample/src/node-chunking", async (splitter, payload) => {
    const values = new Map();
    const service = { propose: async (key, value) => values.set(key, value) };
    const server = createHttpApi({ service, memberId: 1n, trace: silentTrace, logger: silentLogger });
    t.after(() => server.close());
    const socket = connect(await listenOnLoopback(server), "127.0.0.1");
    await splitter.sendChunked(socket, "PUT /key HTTP/1.1", payload);
    await once(socket.resume(), "close");
    return values.get("key");
  }));
