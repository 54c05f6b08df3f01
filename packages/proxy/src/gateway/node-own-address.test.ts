import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { findOwnAddress } from "./node-own-address.ts";

describe("proxy/own-address", () => {
  it("finds the proxy's own address in any spelling", async () => {
    for (const [host, listen] of [
      ["0::01", "::1"],
      ["::1", "0::01"],
      ["::ffff:127.0.0.1", "127.0.0.1"],
    ]) {
      const endpoints = [
        { host, port: 8 },
        { host, port: 7 },
      ];
      assert.equal(await findOwnAddress(endpoints, { host: listen, port: 7 }), endpoints[1]);
    }
  });
});
