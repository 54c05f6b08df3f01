import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { endpointUrl } from "./urls.ts";

describe("client/urls", () => {
  it("completes endpoints as people write them", () => {
    const cases: readonly (readonly [string, string])[] = [
      ["db", "http://db:2379"],
      [" db:1 ", "http://db:1"],
      ["[::1]", "http://[::1]:2379"],
      ["[::1]:5", "http://[::1]:5"],
      ["HTTPS://db/", "https://db:443"],
      ["http://db", "http://db:80"],
      ["unix:///run/a.sock", "unix:///run/a.sock"],
      ["unixs:a.sock", "unixs://a.sock"],
    ];
    for (const [given, url] of cases) assert.equal(endpointUrl(given, false), url);
    assert.equal(endpointUrl("db", true), "https://db:2379");
  });

  it("refuses what is no endpoint, without repeating a password", () => {
    for (const given of ["", ":2379", "db:port", "db:70000", "ftp://db:1", "::1", "root:secret@db:1"]) {
      assert.throws(
        () => endpointUrl(given, false),
        (error: Error & { code?: string }) => error.code === "InvalidArgument" && !error.message.includes("secret"),
        given,
      );
    }
  });
});
