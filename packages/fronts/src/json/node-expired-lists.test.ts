import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { describe, it } from "node:test";
import { nodeTimers } from "@quorate/http";
import { openHttpLab } from "../testing/node-http-lab.ts";

describe("fronts/json/node-expired-lists", () => {
  it("aborts a list at its deadline, although the client has stopped reading", { timeout: 20_000 }, async (t) => {
    let expire: () => void;
    const after = (ms, wake) => {
      if (ms === 77_000) expire = wake;
      return nodeTimers.after(ms, wake);
    };
    const lab = await openHttpLab(t, { timers: { ...nodeTimers, after } });
    for (const key of "abcde") await lab.member.put(key, "x".repeat(1_000_000));
    const session = connect(`http://127.0.0.1:${lab.port}`, { settings: { initialWindowSize: 0 } });
    t.after(() => session.destroy());
    session.on("error", () => {});
    const list = session.request({ ":method": "POST", ":path": "/v3/kv/range", "grpc-timeout": "77S" });
    const closed = new Promise((resolve) => list.on("error", () => {}).on("close", resolve));
    list.end(JSON.stringify({ key: btoa("a"), range_end: btoa("z") })).resume();
    await once(list, "response");
    expire();
    await closed;
    assert.notEqual(list.rstCode, 0);
  });
});
