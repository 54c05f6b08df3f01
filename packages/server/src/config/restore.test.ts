import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createConfigHost } from "./node-config-host.ts";
import { readConfig } from "./read-config.ts";

describe("server/config/restore", () => {
  const host = createConfigHost("0.0.0");

  it("reads the location and the identity from the environment", () => {
    const reading = readConfig([], { ETCD_RESTORE_FROM: "s3://b/p", ETCD_RESTORE_IDENTITY: "key" }, host);
    assert.deepEqual(reading.kind === "run" && reading.config.restore, {
      location: "s3://b/p",
      identityFile: "key",
      isRequired: false,
    });
  });

  it("has a default location, which a variable or a flag replaces", () => {
    const locationWith = (flags: string[], env = {}) =>
      readConfig(flags, { QUORATE_DEFAULT_RESTORE_FROM: "http://backup:2381", ...env }, host).config.restore?.location;
    assert.equal(locationWith([], { ETCD_RESTORE_FROM: "" }), "http://backup:2381");
    assert.equal(locationWith([], { ETCD_RESTORE_FROM: "s3://b/p" }), "s3://b/p");
    assert.equal(locationWith(["--restore-from=/a"]), "/a");
    assert.equal(locationWith(["--restore-from="]), undefined);
  });

  for (const [line, message] of [
    ["--restore-required", /needs --restore-from/],
    ["--restore-identity=key", /needs --restore-from/],
    ["--restore-history=0a1b2c3d", /needs --restore-from/],
    ["--restore-from=gs://b/p", /must be a folder or s3:/],
    ["--restore-from=s3:///p", /must be a folder or s3:/],
    ["--restore-from=b --discovery-srv=example.com", /cannot be combined with discovery/],
  ] as const) {
    it(`refuses ${line}`, () => {
      const reading = readConfig(line.split(" "), {}, host);
      assert.match(reading.kind === "refuse" ? reading.message : "", message);
    });
  }
});
