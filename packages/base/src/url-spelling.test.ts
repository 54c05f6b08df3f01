import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { canonicalHost, comparableUrl } from "./url-spelling.ts";

describe("base/url-spelling", () => {
  it("spells IPv6 as a browser does, wherever the zeros are", () => {
    for (let bits = 0; bits < 256; bits++) {
      const long = Array.from({ length: 8 }, (_, i) => ((bits >> i) & 1 ? "0A00" : "00")).join(":");
      const short = new URL(`http://[${long}]`).hostname.slice(1, -1);
      assert.deepEqual([canonicalHost(long), canonicalHost(short)], [short, short]);
    }
  });

  it("keeps schemes, ports, zones and sockets apart", () => {
    assert.equal(comparableUrl("HTTP://[::FFFF:200.2.3.4]:07"), comparableUrl("http://200.2.3.4:7"));
    const urls = [
      "http://[::1]:7",
      "https://[::1]:7",
      "http://[::1]:8",
      "http://[::1%25a]:7",
      "http://[::1%25A]:7",
      "unix://a",
      "unix://A",
      "a",
      "b",
    ];
    for (const url of urls)
      assert.deepEqual(
        urls.filter((other) => comparableUrl(url) === comparableUrl(other)),
        [url],
      );
  });
});
