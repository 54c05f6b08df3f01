import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { proxyFor } from "./node-proxy-variables.ts";

describe("backup/node-proxy-variables", () => {
  for (const [hostname, exempting, others] of [
    ["b.s3.test", ["*", "S3.test", ".test", "*.s3.test", "x, b.s3.test:443"], ["", "3.test", "s3.test:80", "x,"]],
    ["127.0.0.1", ["127.0.0.1", "127.0.0.0/8"], ["", "0.1", "10.0.0.0/8", "127.0.0.0/33", "::/0"]],
    ["[::1]", ["::1", "[::1]:443", "::/64"], ["", "::2", "[::1]:80"]],
  ] as const) {
    it(`exempts ${hostname} only by a matching NO_PROXY`, () => {
      const choose = (NO_PROXY: string) => proxyFor({ protocol: "https:", hostname }, { HTTPS_PROXY: "p:1", NO_PROXY });
      for (const entry of exempting) assert.equal(choose(entry), undefined, entry);
      for (const entry of others) assert.equal(choose(entry), "http://p:1/", entry);
    });
  }

  it("refuses an unsupported proxy where it applies, without showing its password", () => {
    const choose = (protocol: string) => proxyFor({ protocol, hostname: "h" }, { http_proxy: "socks5://u:secret@p" });
    assert.equal(choose("https:"), undefined);
    assert.throws(() => choose("http:"), { message: "HTTP_PROXY must be an http:// or https:// URL" });
  });
});
