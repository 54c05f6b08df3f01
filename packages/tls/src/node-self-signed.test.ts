import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { describe, it } from "node:test";
import { connect, createServer } from "node:tls";
import { listenOnLoopback } from "@quorate/testkit";
import { selfSignedPair } from "./index.ts";

const DAY_MS = 86_400_000;
const NAMES = ["localhost", "127.0.0.1", "::1", "2001:db8::ff00:42:8329", "1::"];

describe("tls/node-self-signed", () => {
  it("creates certificates for hosts and addresses, valid until the given time", () => {
    for (const untilMs of [Date.now() + DAY_MS, Date.UTC(2049, 11, 31), Date.UTC(9999, 11, 31)]) {
      const certificate = new X509Certificate(selfSignedPair("ours", NAMES, untilMs).cert);
      assert.equal(certificate.subject, "O=ours");
      assert.equal(certificate.checkHost("localhost"), "localhost");
      for (const address of NAMES.slice(1)) assert.equal(certificate.checkIP(address), address);
      assert.equal(certificate.checkIP("::2"), undefined);
      assert.equal(Date.parse(certificate.validTo), Math.floor(untilMs / 1_000) * 1_000);
      assert.ok(certificate.verify(certificate.publicKey));
      assert.equal(certificate.ca, false);
    }
  });

  it("creates a different certificate each time", () => {
    const serials = Array.from({ length: 20 }, () => new X509Certificate(selfSignedPair("x", [], Date.now()).cert));
    assert.equal(new Set(serials.map(({ serialNumber }) => serialNumber)).size, 20);
  });

  it("admits only clients that trust this very certificate", async (t) => {
    const pair = selfSignedPair("ours", ["127.0.0.1"], Date.now() + DAY_MS);
    const server = createServer(pair, (socket) => void socket.end("hello"));
    t.after(() => server.close());
    const port = await listenOnLoopback(server);
    const trusting = connect({ port, host: "127.0.0.1", ca: pair.cert });
    assert.equal(String((await once(trusting, "data"))[0]), "hello");
    const other = connect({ port, host: "127.0.0.1", ca: selfSignedPair("ours", [], Date.now() + DAY_MS).cert });
    await assert.rejects(once(other, "data"), { code: "DEPTH_ZERO_SELF_SIGNED_CERT" });
  });
});
