import assert from "node:assert/strict";
import { createServer as createHttpServer } from "node:http";
import { describe, it } from "node:test";
import { connect, createServer } from "node:tls";
import { parseMemberUrl } from "@quorate/base";
import { createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import { CERTIFICATE_ONLY, guardHttp, handshakeOf } from "@quorate/tls";
import { certificatesAt } from "./node-certificates.ts";

describe("cli/ctl/status/node-certificates", () => {
  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    it(`completes the handshake of ${maxVersion}, so that the server has no failure to log`, async (t) => {
      const authority = createCertificateAuthority("test CA");
      const server = createServer({ ...authority.issue("server"), maxVersion });
      t.after(() => server.close());
      const outcome = new Promise((resolve) => {
        server.on("tlsClientError", ({ message }) => resolve(message));
        server.on("secureConnection", (socket) => {
          socket.on("error", () => {}).end();
          resolve("accepted");
        });
      });
      const url = parseMemberUrl(`https://127.0.0.1:${await listenOnLoopback(server)}`);
      assert.ok("value" in url);
      const chain = await certificatesAt(url.value, "peer", { tls: { ca: authority.ca }, timeoutMs: 60_000 });
      assert.deepEqual(
        chain.map(({ use }) => use),
        ["peer", "ca"],
      );
      assert.equal(await outcome, "accepted");
    });

    it(`is neither served nor rejected at a peer port with ${maxVersion}`, async (t) => {
      const [authority, other] = ["test CA", "other"].map((name) => createCertificateAuthority(name));
      const tls = { ...authority.issue("server"), ca: authority.ca, requestCert: true, maxVersion };
      const events = [];
      const server = createHttpServer().on("request", () => events.push("request"));
      const secure = handshakeOf(tls, ["http/1.1"]);
      const bounds = { maxConnections: 9, maxNewcomers: 9, handshakeTimeoutMs: 60_000 };
      guardHttp(server, { ...bounds, secure, onRefused: (_address, why) => events.push(why) });
      t.after(() => server.close());
      const port = await listenOnLoopback(server);
      const { value: url } = parseMemberUrl(`https://127.0.0.1:${port}`);
      const stranger = { ...other.issue("app"), ca: authority.ca };
      assert.equal((await certificatesAt(url, "peer", { tls: stranger, timeoutMs: 60_000 }))[0].use, "peer");
      const socket = connect({ ...stranger, host: "127.0.0.1", port, ALPNProtocols: [CERTIFICATE_ONLY] });
      socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
      await new Promise((closed) =>
        socket
          .on("error", () => {})
          .on("close", closed)
          .resume(),
      );
      assert.deepEqual(events, []);
    });
  }
});
