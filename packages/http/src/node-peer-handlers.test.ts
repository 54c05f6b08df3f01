import assert from "node:assert/strict";
import { createServer } from "node:http";
import { describe, it } from "node:test";
import { listenOnLoopback, request } from "@quorate/testkit";
import { textLine } from "./handler.ts";
import { createPeerListener } from "./node-exchange.ts";

describe("http/node-peer-handlers", () => {
  it("serves requests that another listener did not handle, including the body of a GET", async (t) => {
    const handlers = createPeerListener(({ method, path, body, isSecure }, respond) => {
      respond(textLine(200, `${method} ${path} ${body.length} ${isSecure}`));
    }, true);
    const server = createServer((incoming, outgoing) => {
      if (incoming.url === "/raft") outgoing.end("raft");
      else handlers(incoming, outgoing);
    });
    t.after(() => server.close());
    const port = await listenOnLoopback(server);
    assert.equal((await request(port, "POST", "/raft")).body, "raft");
    const reply = await request(port, "GET", "/members/hashkv?x", { body: "{}", headers: { "Content-Length": "2" } });
    assert.equal(reply.body, "GET /members/hashkv 2 true\n");
  });
});
