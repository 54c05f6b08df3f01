import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StatusCode } from "@quorate/base";
import { HealthService as Methods, ServingStatus } from "@quorate/proto";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import { HealthService } from "./health-service.ts";

const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = ServingStatus;

describe("api/health-service", () => {
  it("reports the health of the whole server, and of no named service", async (t) => {
    const health = new HealthService();
    const lab = new ServiceLab(t, new SingleMember(), [health]);
    assert.deepEqual(await lab.ok(Methods.check, { service: "" }), { status: SERVING });
    const unknown = `${StatusCode.NotFound} unknown service`;
    assert.equal(await lab.failure(Methods.check, { service: "etcdserverpb.KV" }), unknown);
    health.setServing(false);
    assert.deepEqual(await lab.ok(Methods.check, { service: "" }), { status: NOT_SERVING });
    assert.deepEqual(await lab.ok(Methods.list, {}), { statuses: new Map([["", { status: NOT_SERVING }]]) });
  });

  it("sends each change to watches, and reports NOT_SERVING after shutdown", async (t) => {
    const health = new HealthService();
    const lab = new ServiceLab(t, new SingleMember(), [health]);
    const watch = lab.send(Methods.watch, { service: "" });
    await watch.until(1);
    const unknown = lab.send(Methods.watch, { service: "other" });
    await unknown.until(1);
    for (const isServing of [true, false, false, true]) health.setServing(isServing);
    health.shutDown();
    health.setServing(true);
    await watch.until(4);
    const seen = watch.messages.map(({ status }) => status);
    assert.deepEqual(seen, [SERVING, NOT_SERVING, SERVING, NOT_SERVING]);
    assert.deepEqual(unknown.messages, [{ status: SERVICE_UNKNOWN }]);
    assert.equal(health.status, NOT_SERVING);
  });
});
