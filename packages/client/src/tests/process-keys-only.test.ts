import assert from "node:assert/strict";
import { it } from "node:test";
import { forEachTarget, LONG, sharedServer } from "../testing/node-suite.ts";

forEachTarget("client/keys-only", (target) => {
  if (target.transport !== "gRPC") return;
  const server = sharedServer(target);

  it("returns a key's lease, which etcd 3.7 omits", async (t) => {
    const db = await server.connect(t);
    const { lease } = await db.leases.grant(LONG.ttl);
    await db.put("k", "v", { lease });
    const { entries } = await db.range({ key: "k", keysOnly: true });
    assert.equal(entries[0]!.lease, target.server === "3.7" ? undefined : lease);
  });
});
