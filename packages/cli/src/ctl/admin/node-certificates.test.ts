import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createServer } from "node:tls";
import { parseMemberUrl } from "@quorate/base";
import { createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import { certificatesAt } from "./node-certificates.ts";

describe("cli/ctl/admin/node-certificates", () => {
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
  }
});
