import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { hasOtherSources, parseSearchRules, searchNames } from "./system-files.ts";

describe("tls/resolver/system-files", () => {
  for (const [why, text, defaults, name, expected] of [
    ["a short name last", "search a b.", {}, "m", "m.a m.b m"],
    ["a name with a dot first", "search a", {}, "m.x", "m.x m.x.a"],
    ["a name with fewer dots than ndots last", "search a\r\noptions edns0 ndots:2\r\n", {}, "m.x", "m.x.a m.x"],
    ["an absolute name alone", "search a\noptions ndots:5", {}, "m.x.", "m.x"],
    ["the last of search and domain", "search a\ndomain b ; c\n# search d", {}, "m", "m.b m"],
    ["the domain of the host by default", "", { hostname: "h.a.b" }, "m", "m.a.b m"],
    ["no domain with the root as search list", "search .", { hostname: "h.a" }, "m", "m"],
    ["the environment before the file", "search a", { localDomain: "b c", options: "ndots:0" }, "m", "m m.b m.c"],
  ] as const) {
    it(`queries ${why}`, () => {
      assert.equal(searchNames(name, parseSearchRules(text, { hostname: "h", ...defaults })).join(" "), expected);
    });
  }

  it("finds sources of hosts besides files and DNS", () => {
    for (const text of ["", "passwd: ldap\nhosts:files dns # mdns", "hosts: dns [!UNAVAIL=return] files"]) {
      assert.equal(hasOtherSources(text), false, text);
    }
    assert.equal(hasOtherSources("hosts: files mdns4_minimal [NOTFOUND=return] dns"), true);
  });
});
