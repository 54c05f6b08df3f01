import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newMessage } from "@quorate/proto";
import { PeerStatus, pickChannel, Refusals, UrlPicker } from "./peer-state.ts";

describe("rafthttp/peer-state", () => {
  describe("UrlPicker", () => {
    it("keeps a URL that works and goes round when one fails", () => {
      const picker = new UrlPicker(["a", "b", "c"]);
      assert.equal(picker.pick(), "a");
      assert.equal(picker.pick(), "a");
      for (const next of ["b", "c", "a"]) {
        picker.unreachable(picker.pick());
        assert.equal(picker.pick(), next);
      }
    });

    it("moves on once when two users fail on the same URL", () => {
      const picker = new UrlPicker(["a", "b", "c"]);
      picker.unreachable("a");
      picker.unreachable("a");
      assert.equal(picker.pick(), "b");
    });

    it("starts over with new URLs", () => {
      const picker = new UrlPicker(["a", "b"]);
      picker.unreachable("a");
      picker.update(["x", "y"]);
      assert.equal(picker.pick(), "x");
    });

    it("stays with an only URL", () => {
      const picker = new UrlPicker(["a"]);
      picker.unreachable("a");
      assert.equal(picker.pick(), "a");
    });
  });

  describe("Refusals", () => {
    it("says once that nobody listens at any URL, and again when somebody has been there", () => {
      const refusals = new Refusals();
      const urls = ["a", "b"];
      const told = ["a", "a", "b", "a", "b"].map((url) => refusals.add(url, urls));
      assert.deepEqual(told, [false, false, true, false, false]);
      refusals.clear();
      assert.deepEqual([refusals.add("b", urls), refusals.add("a", urls)], [false, true]);
      assert.equal(refusals.add("c", ["c"]), false);
    });
  });

  describe("PeerStatus", () => {
    it("is active since the first success after a failure", () => {
      let now = 5;
      const status = new PeerStatus(() => now);
      assert.equal(status.activeSince, undefined);
      assert.equal(status.activate(), true);
      now = 9;
      assert.equal(status.activate(), false);
      assert.equal(status.activeSince, 5);
      assert.equal(status.deactivate(), true);
      assert.equal(status.deactivate(), false);
      assert.equal(status.activeSince, undefined);
      assert.equal(status.activate(), true);
      assert.equal(status.activeSince, 9);
    });
  });

  describe("pickChannel", () => {
    const states = [
      { msgapp: true, message: true },
      { msgapp: true, message: false },
      { msgapp: false, message: true },
      { msgapp: false, message: false },
    ];
    const expected = new Map<number, string[]>([
      [MessageType.MsgApp, ["msgapp", "msgapp", "message", "pipeline"]],
      [MessageType.MsgProp, ["msgapp", "msgapp", "message", "pipeline"]],
      [MessageType.MsgSnap, ["pipeline", "pipeline", "pipeline", "pipeline"]],
    ]);

    for (const [name, type] of Object.entries(MessageType)) {
      it(`sends ${name} by the best channel that is up`, () => {
        assert.deepEqual(
          states.map((state) => pickChannel(newMessage({ type }), state)),
          expected.get(type) ?? ["message", "pipeline", "message", "pipeline"],
        );
      });
    }
  });
});
