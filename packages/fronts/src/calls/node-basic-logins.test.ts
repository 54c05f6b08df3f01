import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, it } from "node:test";
import { waitUntil } from "@quorate/testkit";
import { openHttpLab } from "../testing/node-http-lab.ts";

describe("fronts/calls/basic-logins", () => {
  it("drops the login of a client that has left", async (t) => {
    const lab = await openHttpLab(t);
    await lab.ok("/v3/auth/user/add", { name: "root", password: "p" });
    await lab.ok("/v3/auth/user/grant", { user: "root", role: "root" });
    await lab.ok("/v3/auth/enable", {});
    const { member } = lab;
    const before = member.confirmedReads;
    member.isHeld = true;
    const socket = connect(lab.port, "127.0.0.1").resume();
    socket.write(`GET /kv/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic ${btoa("root:left")}\r\n\r\n`);
    await waitUntil("the login waits", 60_000, () => member.confirmedReads > before || undefined);
    await once(socket.resetAndDestroy(), "close");
    // Two round trips: the server has seen the reset, and has run its handlers.
    for (let i = 0; i < 2; i++) await lab.post("/v3/kv/range", "{}");
    member.release();
    await lab.ok("/v3/auth/authenticate", { name: "root", password: "p" });
    assert.deepEqual(lab.verified, ["p"]);
  });
});
