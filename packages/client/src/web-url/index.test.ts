import assert from "node:assert/strict";
import { it } from "node:test";
import { parseMemberUrl as parseAsGo } from "@quorate/base";
import { parseMemberUrl } from "./index.ts";

it("client/web-url agrees with base on the URLs that fetch can use, and refuses the others", () => {
  for (const url of [
    "http://db:2379",
    "HTTPS://Db.example:443",
    "http://[::1]:80",
    "http://10.0.0.1:1",
    "http://a_b:1",
  ])
    assert.deepEqual(parseMemberUrl(url), parseAsGo(url));
  for (const url of [
    "",
    "db:1",
    "http://db",
    "http://:1",
    "http://db:70000",
    "http://::1:1",
    "http://a:1?b",
    "unix:///a",
  ])
    assert.ok("problem" in parseMemberUrl(url), url);
});
