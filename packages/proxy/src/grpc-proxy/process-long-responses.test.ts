/** The proxy passes a long response on while it arrives. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { bytesMethod, GrpcClient, StatusCode } from "@quorate/grpc";
import { getPrefix, LabCluster, LabProxy, put } from "@quorate/harness";
import { encodeRangeRequest, KVService } from "@quorate/proto";

const RAW_RANGE = bytesMethod(KVService.range.path, KVService.range);

describe("proxy/grpc-proxy: a long list", () => {
  it("arrives whole, many at once too, and fails as Unavailable if its member dies midway", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const member = await cluster.leader();
    for (let i = 0; i < 60; i++) await member.client.ok(KVService.put, put(`list/${i}`, `${i}`.padEnd(100_000, "v")));
    const proxy = await LabProxy.start([`--endpoints=${member.clientUrl}`], join(cluster.root, "proxy.log"));
    t.after(() => proxy.stop());
    const direct = await member.client.ok(KVService.range, getPrefix("list/"));
    const through = proxy.client();
    // So many exceed the connection's limit, so some are deferred and read again.
    const isSame = async () => {
      const { kvs } = await through.ok(KVService.range, getPrefix("list/"));
      return kvs.length === 60 && kvs.every(({ value }, i) => Buffer.compare(value, direct.kvs[i].value) === 0);
    };
    assert.deepEqual(new Set(await Promise.all(Array.from({ length: 50 }, isSame))), new Set([true]));

    const limits = { streamWindowBytes: 65_535, maxWindowBytes: 65_535 };
    const client = new GrpcClient({ host: "127.0.0.1", port: proxy.port, limits });
    t.after(() => client.close());
    const [begun, ended] = [Promise.withResolvers(), Promise.withResolvers()];
    const onLength = () => {
      call.pause();
      begun.resolve();
      return false;
    };
    const call = client.stream(RAW_RANGE, {}, { onLength, onMessage: assert.fail, onStatus: ended.resolve });
    call.send(encodeRangeRequest(getPrefix("list/")));
    await begun.promise;
    await member.kill();
    assert.equal((await ended.promise).code, StatusCode.Unavailable);
  });
});
