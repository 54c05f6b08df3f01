import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { callerOf, DuplicateDetector } from "./duplicates.ts";

const etcd = (address, url = "http://m3:2380") => callerOf({ "x-server-from": "3", "x-peerurls": url }, address);
const ours = (address, id) => callerOf({ "x-quorate-reader-id": id }, address);

/** Lets `callerAt` take the stream `count` times, and returns the first report. */
function firstReport(count, everyMs, callerAt, dialMs = 2_000) {
  const detector = new DuplicateDetector(() => dialMs);
  for (let i = 0; i < count; i++) {
    detector.tookOver(callerAt(i), i * everyMs);
    const places = detector.places(i * everyMs);
    if (places.length > 0) return places;
  }
  return undefined;
}

describe("rafthttp/duplicates", () => {
  it("tells two processes apart by their IDs or their peer URLs", () => {
    assert.deepEqual(
      firstReport(6, 50, (i) => ours("::ffff:10.0.0.3", `${i % 2}`)),
      ["10.0.0.3", "another process at 10.0.0.3"],
    );
    assert.deepEqual(
      firstReport(6, 50, (i) => etcd("::1", `http://m${i % 2}:2380`)),
      ["::1 (peer URL http://m0:2380)", "::1 (peer URL http://m1:2380)"],
    );
  });

  it("waits for the next takeover as long as a dial may take", () => {
    assert.equal(firstReport(6, 3_600, (i) => ours(`10.0.0.${i % 2}`, `${i % 2}`), 4_700)?.length, 2);
  });

  for (const [title, ...series] of [
    ["a loop of restarts", 999, 50, (i) => ours("10.0.0.3", `${i >> 2}`)],
    ["a move", 999, 50, (i) => etcd(i < 500 ? "10.0.0.3" : "10.0.0.9")],
    ["moves back and forth", 999, 5_000, (i) => etcd(`10.0.0.${i % 2}`, `http://m${i % 2}:2380`)],
    ["one process behind a NAT with two addresses", 999, 50, (i) => ours(`10.0.0.${i % 2}`, "a")],
    ["one etcd behind a proxy with two addresses that cuts connections", 999, 300, (i) => etcd(`10.${i % 2}.0.3`)],
  ]) {
    it(`does not report ${title}`, () => assert.equal(firstReport(...series), undefined));
  }
});
