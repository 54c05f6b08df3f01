import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { startFlagsOf } from "./node-start-facts.ts";

describe("server/bootstrap/node-start-facts", () => {
  it("has initial peers only as one of several members of --initial-cluster", () => {
    const hasPeers = (...flags: string[]): boolean =>
      startFlagsOf(readConfig(["--join=a:1", "--name=a", ...flags], {}, createConfigHost("0.0.0")).config)
        .hasInitialPeers;
    const both = "--initial-cluster=a=http://a:2,b=http://b:2";
    assert.equal(hasPeers(both), true);
    for (const flags of [[], ["--initial-cluster=a=http://a:2"], [both, "--name=c"]])
      assert.equal(hasPeers(...flags), false, flags.join(" "));
  });
});
