import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, ListenOptions } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { listenOnLoopback, tempFolder } from "@quorate/testkit";
import { createDialer, exchange } from "./node-request.ts";

describe("rafthttp/node-request", () => {
  it("opens a new connection after a refusal that may come from the wrong host", async (t) => {
    const server = createServer(({ url, socket }, response) =>
      response.writeHead(Number(url.slice(1))).end(`${socket.remotePort}`),
    );
    const url = `http://127.0.0.1:${await listenOnLoopback(server)}`;
    const dialer = createDialer(undefined, 60_000);
    t.after(() => server.close().closeAllConnections());
    const ports = [];
    for (const path of ["/200", "/412", "/503", "/200", "/200"])
      ports.push((await exchange(dialer, { method: "GET", url, path, headers: {}, deadlineMs: 60_000 })).body);
    assert.deepEqual(
      ports.map((port) => ports.indexOf(port)),
      [0, 0, 2, 3, 3],
    );
  });

  it("dials the URLs that Go parses and WHATWG does not", async (t) => {
    const dir = tempFolder();
    const listen = async (place: ListenOptions): Promise<number> => {
      const server = createServer((_request, response) => response.writeHead(204).end()).listen(place);
      t.after(() => server.close());
      await once(server, "listening");
      return (server.address() as AddressInfo).port;
    };
    await listen({ path: join(dir, "a b") });
    const port = await listen({ host: "127.0.0.1", port: 0 });
    const dialer = createDialer(undefined, 60_000);
    t.after(() => dialer.close());
    for (const url of [`unix://${dir}/a%20b`, `unix:${dir}/a%20b`, `http://:${port}`]) {
      const { status } = await exchange(dialer, { method: "GET", url, path: "/", headers: {}, deadlineMs: 60_000 });
      assert.equal(status, 204, url);
    }
  });
});
