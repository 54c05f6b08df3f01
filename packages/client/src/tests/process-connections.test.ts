import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { request, waitUntil } from "@quorate/testkit";
import { Client } from "../client.ts";
import { collect, forEachTarget, PATIENT_MS, pairs, sharedServer, times } from "../testing/node-suite.ts";
import { type GrpcDialOptions, grpcDial } from "../transport/node-grpc.ts";
import { coreOptionsOf } from "../transport/options.ts";

const STREAMS = 4;
const LAST_STREAM_ID = 2 ** 31 - 1;

forEachTarget("client/connections", (target) => {
  if (target.transport !== "gRPC") return;
  const server = sharedServer(target, [`--max-concurrent-streams=${STREAMS}`]);
  const hasWatchers = (count: number): Promise<true> =>
    waitUntil(`the member has ${count} watchers`, PATIENT_MS, async () => {
      const { body } = await request(server.member().place.clientPort, "GET", "/metrics");
      return body.includes(`\netcd_debugging_mvcc_watcher_total ${count}\n`) || undefined;
    });
  /** A client, and the states that its endpoint has had. */
  const connectWith = async (t: TestContext, dialOptions: GrpcDialOptions): Promise<[Client, string[]]> => {
    const states: string[] = [];
    const options = { endpoints: [server.endpoint()], timeoutMs: PATIENT_MS, connectTimeoutMs: PATIENT_MS };
    const core = coreOptionsOf({ ...options, onEndpointChange: ({ state }) => void states.push(state) }, false, []);
    const db = new Client({ core, dial: grpcDial(dialOptions), namespace: undefined });
    t.after(() => db.close({ force: true }));
    return [await Client.connected(db, options), states];
  };

  it("renews leases, reads and writes with more watches than a connection has streams", async (t) => {
    const db = await server.connect(t, { timeoutMs: 20_000 });
    const session = await db.session({ ttl: 600 });
    const watches = times(10 * STREAMS, () => db.watch({ key: "many" }));
    await db.put("many", "1");
    assert.equal((await db.leases.renew(session.lease)).ttl, 600);
    const values = await Promise.all(times(500, async () => (await db.get("many"))?.text()));
    assert.deepEqual(new Set(values), new Set(["1"]));
    for (const watch of watches) assert.deepEqual(pairs(await collect(watch, 1)), ["many=1"]);
    await hasWatchers(0);
  });

  it("frees the watchers of watches that are closed while they are paused, or wait for a connection", async (t) => {
    const db = await server.connect(t);
    const paused = db.watch({ key: "large" });
    for (let i = 0; i < 12; i++) await db.put("large", new Uint8Array(1_000_000));
    await hasWatchers(1);
    for (const watch of times(3 * STREAMS, () => db.watch({ key: "brief" }))) watch.close();
    await Promise.all(times(2 * STREAMS, () => db.watch({ key: "kept" }).ready));
    paused.close();
    await hasWatchers(2 * STREAMS);
  });

  it("outlasts its stream IDs without a failed call, an interrupted watch or a lost endpoint", async (t) => {
    const [db, states] = await connectWith(t, { firstStreamId: LAST_STREAM_ID - 2 * 40 });
    const interruptions: unknown[] = [];
    const watch = db.watch({ prefix: "ids/", onStatus: (error) => error && interruptions.push(error) });
    const first = await watch.ready;
    for (let i = 0; i < 100; i++) await db.get("ids/0");
    await Promise.all(times(300, (i) => db.put(`ids/${i}`, "")));
    assert.equal((await db.put("ids/last", "")).revision, first + 301);
    assert.equal((await collect(watch, 301)).at(-1)?.key, "ids/last");
    assert.deepEqual(interruptions, []);
    assert.ok(!states.includes("down"), states.join());
  });
});
