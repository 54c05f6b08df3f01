import assert from "node:assert/strict";
import { describe, it } from "node:test";
import * as proto from "./index.ts";

const { KVService, MaintenanceService, DowngradeAction } = proto;

describe("proto/method-traits", () => {
  it("has a row for every method that a member serves", () => {
    // Our client never calls reflection, and the proxy does not forward it.
    const paths = Object.entries(proto)
      .filter(([name]) => name.endsWith("Service") && name !== "TraceService" && name !== "ServerReflectionService")
      .flatMap(([, service]) => Object.values(service as Record<string, { path: string }>).map(({ path }) => path));
    assert.ok(paths.includes(KVService.put.path));
    const missing = paths.filter((path) => proto.traitsOf(path) === undefined);
    assert.deepEqual(missing, []);
  });

  for (const [{ path }, request, kind] of [
    [KVService.rangeStream, { serializable: false }, "read"],
    [KVService.rangeStream, { serializable: true }, "local"],
    [proto.ElectionService.observe, {}, "read"],
    [proto.HealthService.check, {}, "local"],
    [MaintenanceService.downgrade, { action: DowngradeAction.VALIDATE }, "read"],
    [MaintenanceService.downgrade, { action: DowngradeAction.ENABLE }, "write"],
    [{ path: "/other.Service/Status" }, {}, "write"],
  ] as const) {
    it(`takes ${path} ${JSON.stringify(request)} for a ${kind} call`, () => {
      assert.equal(proto.kindOf(path, request), kind);
    });
  }
});
