import assert from "node:assert/strict";
import { isIPv6 } from "node:net";
import { describe, it } from "node:test";
import { isIpv6, parseMemberUrl } from "./member-url.ts";

describe("base/member-url", () => {
  it("accepts and prints URLs as Go does", () => {
    for (const [given, host, port, text = given] of [
      ["http://a:80", "a", 80],
      ["HTTP://Node_1.:02380", "Node_1.", 2380, "http://Node_1.:02380"],
      ["http://:1", "", 1],
      ["http://010.1:1", "010.1", 1],
      ["http://[::FFFF:1.2.3.4]:1", "::FFFF:1.2.3.4", 1],
      ["http://[fe80::1%25eth0]:1", "fe80::1%eth0", 1],
      ["http://user:secret@a:1", "a", 1],
      ["http://user:a@b@c:1", "c", 1, "http://user:a%40b@c:1"],
      ["http://a:1?b=/c#d", "a", 1],
      ["http://a:1#", "a", 1, "http://a:1"],
      ["http://bücher.example:1", "bücher.example", 1, "http://b%C3%BCcher.example:1"],
      ["http://b%c3%bccher.example:1", "bücher.example", 1, "http://b%C3%BCcher.example:1"],
    ] as const) {
      assert.deepEqual(parseMemberUrl(given), { value: { text, host, port, secure: false } });
    }
  });

  it("finds the path of a socket", () => {
    for (const [given, socket, text = given] of [
      ["unixs://localhost:1", "localhost:1"],
      ["unixs:///run/a.sock", "/run/a.sock"],
      ["unixs:/run/a.sock", "/run/a.sock"],
      ["unixs:///my dir/a", "/my dir/a", "unixs:///my%20dir/a"],
      ["unixs:///my%20dir/a", "/my dir/a"],
    ] as const) {
      assert.deepEqual(parseMemberUrl(given), { value: { text, host: "", port: 0, secure: true, socket } });
    }
  });

  it("names what is wrong", () => {
    for (const [text, problem] of [
      ["a:1", /scheme must be/],
      ["http:a:1", /"host:port"/],
      ["http://[::1]", /"host:port"/],
      ["http://::1:1", /"host:port"/],
      ["http://a:x", /invalid port ":x" after host/],
      ["http://a:", /up to 65535/],
      ["http://a:65536", /up to 65535/],
      ["http://a:1/", /must not contain a path/],
      ["http://a b:1", /invalid character " " in host name/],
      ["http://a\\b:1", /invalid character/],
      ["http://a\n:1", /control character/],
      ["http://%61:1", /invalid URL escape "%61"/],
      ["http://a:1#%z", /invalid URL escape "%z"/],
      ["http://%ff:1", /not UTF-8/],
      ["http://[fe80::1%eth0]:1", /invalid URL escape "%et"/],
      ["http://[1.2.3.4]:1", /invalid IP-literal/],
      ["http://a b@c:1", /invalid userinfo/],
      ["unix://", /has no path/],
    ] as const) {
      const parsed = parseMemberUrl(text);
      assert.match("problem" in parsed ? parsed.problem : "accepted", problem, text);
    }
  });

  it("knows IPv6 addresses as Node does", () => {
    const ends = ["", ":", "::", "1", "fffff", "1::", "::1", "1:2:3", "1:2:3:4", "1:2:3:4:5", "1.2.3.4", "1.2.3.04"];
    for (const host of ends.flatMap((a) => ends.flatMap((b) => ends.map((c) => `${a}:${b}:${c}`))).concat(ends)) {
      assert.equal(isIpv6(host), isIPv6(host), host);
    }
  });
});
