/**
 * Requests that decode but make no sense, for every method that leaves the cluster as it is: a member answers them and
 * keeps running.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { get, LabCluster } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { drawSeed, rerun } from "@quorate/testkit";

const ROUNDS = 15;
const SERVICES = Object.entries(proto).filter(([name]) => name.endsWith("Service"));
/** They would dial other addresses, lock the test out, or take long. */
const LEFT_OUT = /MemberAdd|MemberUpdate|AuthEnable|Defragment|Snapshot|Alarm/;
const METHODS = SERVICES.flatMap(([, service]) => Object.values(service)).filter(
  ({ path }) => path !== undefined && !LEFT_OUT.test(path),
);
const NUMBERS = [0n, 1n, 1n, 2n, 3n, 99n, 2n ** 31n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n];
const TEXTS = ["", "\0", "a", "a", "b", "root", "__proto__", "3.4", "\u00e9\n"];

const varint = (n) => (n < 128n ? [Number(n)] : [Number(n & 127n) | 128, ...varint(n >> 7n)]);
const decodes = (method, bytes) => {
  try {
    method.decodeRequest(Uint8Array.from(bytes));
    return true;
  } catch {
    return false;
  }
};

/** A message in the wire format. Fields are drawn one by one, and kept if `fits` accepts the result. */
function drawMessage(prng, fits, depth) {
  const pick = (list) => list[prng.below(list.length)];
  let message = [];
  for (let tries = 0; tries < 8 - 2 * depth; tries++) {
    const field = 1 + prng.below(prng.below(4) === 0 ? 13 : 4);
    const withBytes = (bytes) => [...message, (field << 3) | 2, ...varint(BigInt(bytes.length)), ...bytes];
    const kind = prng.below(depth < 2 ? 3 : 2);
    let next = [...message, field << 3, ...varint(pick(NUMBERS))];
    if (kind === 1) next = withBytes(Buffer.from(pick(TEXTS)));
    if (kind === 2) next = withBytes(drawMessage(prng, (inner) => fits(withBytes(inner)), depth + 1));
    if (fits(next)) message = next;
  }
  return message;
}

describe("server/odd-requests", () => {
  it("crashes no member", async (t) => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--bcrypt-cost=4"] });
    const [member] = cluster.members;
    for (let round = 0; round < ROUNDS; round++) {
      const { client } = member;
      const streams = METHODS.map((method) => {
        const stream = client.stream({ ...method, encodeRequest: (bytes) => bytes });
        stream.call.write(Uint8Array.from(drawMessage(prng, (bytes) => decodes(method, bytes), 0)));
        if (!method.isClientStreaming) stream.call.end();
        return stream;
      });
      // Some calls wait for ever. A write after them shows that they have been applied.
      const granted = await client.call(proto.LeaseService.leaseGrant, { ID: 0n, TTL: 60 });
      const read = await client.call(proto.KVService.range, get("a"));
      const failure = `${rerun("odd-requests", seed)}\n${member.lastLines()}`;
      assert.deepEqual([granted.status.message, read.status.message], ["", ""], failure);
      for (const { call } of streams) call.cancel();
    }
  });
});
