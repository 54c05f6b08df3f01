import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { textsOf } from "@quorate/flags";
import type { JoinConfig } from "./config.ts";
import { createConfigHost } from "./node-config-host.ts";
import { type Reading, readConfig } from "./read-config.ts";

function read(line: string, env: Record<string, string> = {}, file = ""): Reading {
  const host = { ...createConfigHost("0.0.0"), readBytes: () => new TextEncoder().encode(file) };
  return readConfig(line.split(" "), env, host);
}

function joinOf(reading: Reading): JoinConfig {
  assert.ok(reading.kind === "run" && reading.config.join !== undefined, JSON.stringify(reading));
  assert.doesNotMatch(JSON.stringify([reading.warnings, reading.startLine("3.5.0")]), /secret/);
  return reading.config.join;
}

describe("server/config/join", () => {
  it("reads the same from flags, the environment and a file, and logs no password", () => {
    const flags = joinOf(read("--join=a:1,http://b:2 --replace --join-user=root:secret --join-cacert=ca"));
    assert.deepEqual(textsOf(flags.endpoints), ["https://a:1", "http://b:2"]);
    assert.deepEqual([flags.replaces, flags.user, flags.password], [true, "root", "secret"]);
    const env = {
      ETCD_JOIN: "a:1,http://b:2",
      ETCD_REPLACE: "true",
      ETCD_JOIN_USER: "root",
      ETCD_JOIN_PASSWORD: "secret",
    };
    assert.deepEqual(joinOf(read("--join-cacert=ca", env)), flags);
    const file =
      "{ join: ['a:1', 'http://b:2'], replace: true, join-user: root, join-password: secret, join-cacert: ca }";
    assert.deepEqual(joinOf(read("--config-file=f", {}, file)), flags);
  });

  for (const [line, message] of [
    ["--replace", /--replace needs --join/],
    ["--join=a:1 --join-learner-timeout=1s", /must be at least 5s/],
    ["--rejoin-token=1", /--rejoin-token needs --join/],
    ["--join=a:1 --rejoin-token=1 --wal-dir=w", /cannot be combined with --wal-dir/],
    ["--join=a", /--join: /],
    ["--join=a:1 --join-cert=c", /--join-cert and --join-key must both be present/],
    ["--join=a:1 --join-password=p", /needs --join-user/],
    ["--join=a:1 --discovery-srv=example.com", /cannot be combined with discovery/],
  ] as const) {
    it(`refuses ${line}`, () => {
      const reading = read(line);
      assert.match(reading.kind === "refuse" ? reading.message : "", message);
    });
  }
});
