/** Tests the gRPC proxy in front of a member that refuses a watch because it has only just started. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { GrpcServer, Router } from "@quorate/grpc";
import { LabProxy, urlOf, watchPrefix } from "@quorate/harness";
import { ClusterService, newMemberListResponse, newWatchResponse, WatchService } from "@quorate/proto";
import { tempFolder } from "@quorate/testkit";

const PENDING = "rpc error: code = Unavailable desc = quorate: the member does not know its history ID yet";

describe("cli/process-proxy-refusal", () => {
  it("asks again, and does not pass the refusal on to a client that never asked for a history ID", async (t) => {
    const refusals = [{ watchId: -1, canceled: true, cancelReason: PENDING }];
    const router = new Router().handle(ClusterService.memberList, (_, call) => call.respond(newMemberListResponse()));
    router.handleStream(WatchService.watch, (call) => {
      call.onMessage = () => call.write(newWatchResponse({ created: true, ...refusals.shift() }));
    });
    const member = new GrpcServer({ router });
    const { port } = await member.listen(0, "127.0.0.1");
    t.after(() => member.close(0));
    const proxy = await LabProxy.start([`--endpoints=${urlOf(port)}`], join(tempFolder(), "proxy.log"));
    t.after(() => proxy.stop());
    const stream = proxy.client().stream(WatchService.watch);
    stream.call.write(watchPrefix("k"));
    const [{ watchId, created, canceled }] = await stream.until(1);
    assert.deepEqual({ watchId, created, canceled }, { watchId: 0, created: true, canceled: false });
    assert.deepEqual(refusals, []);
  });
});
