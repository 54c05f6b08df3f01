import assert from "node:assert/strict";
import { it } from "node:test";
import { WarningsService } from "@quorate/proto";
import { UsersLab } from "./testing/users-lab.ts";

it("api/warnings-service: reports nothing while the member may not know that auth is enabled", async (t) => {
  const lab = new UsersLab(t);
  for (const [state, error] of [
    ["waiting", /caught up/],
    ["behind", /caught up/],
    ["leaderless", /^$/],
  ]) {
    lab.server.serving = { state };
    assert.match((await lab.ok(WarningsService.report, { cluster: false })).members[0].error, error);
  }
});
