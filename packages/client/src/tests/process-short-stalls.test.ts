/** A watch that could not resume survives a short stall of its connection. The tests wait side by side. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ETCD_RELEASES, LabCluster, LabProxy, urlOf } from "@quorate/harness";
import { request, tempFolder, waitUntil } from "@quorate/testkit";
import { Relay } from "../testing/node-relay.ts";
import { collect, PATIENT_MS, pairs, SINGLE_FLAGS, times } from "../testing/node-suite.ts";
import { connect as connectByFetch } from "../transport/fetch-connect.ts";
import { connect } from "../transport/node-connect.ts";

const ETCD = ETCD_RELEASES.find(({ minor }) => minor === "3.5");
const PATIENT = { sync: false, connectTimeoutMs: PATIENT_MS, timeoutMs: PATIENT_MS };

async function clientOf(t, url, open = connect, more = {}) {
  const db = await open({ endpoints: [url], ...PATIENT, ...more });
  t.after(() => db.close({ force: true }));
  return db;
}

async function relayedMember(t, program, flags = []) {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 1, program });
  const [member] = cluster.members;
  await cluster.boot(member, [...SINGLE_FLAGS, ...flags]);
  await member.loggedReady();
  const relay = await Relay.start(member.place.clientPort);
  t.after(() => relay.close());
  return { member, relay };
}

/** Waits until a Watch stream has ended at the member. During a stall, that can only be a new one that was refused. */
function refusal({ place }) {
  return waitUntil("a new stream is refused", PATIENT_MS, async () => {
    const { body } = await request(place.clientPort, "GET", "/metrics");
    return /^grpc_server_handled_total\{.*grpc_method="Watch".*\} [1-9]/m.test(body) || undefined;
  });
}

const outcomeOf = (watch) => collect(watch, 2).then(pairs, (error) => error.code);

async function throughProxy(t, url) {
  const proxy = await LabProxy.start([`--endpoints=${url}`], join(tempFolder(), "proxy.log"));
  t.after(() => proxy.stop());
  return clientOf(t, urlOf(proxy.port));
}

const PATHS = {
  "over gRPC": clientOf,
  "over fetch": (t, url) => clientOf(t, url, connectByFetch),
  "behind grpc-proxy": throughProxy,
};

describe("client/process-short-stalls", { concurrency: true }, () => {
  for (const [server, { program, skip }] of Object.entries({ Quorate: {}, etcd: ETCD })) {
    for (const [path, open] of Object.entries(PATHS)) {
      it(`continues a watch on ${server} that a compaction has passed, ${path}`, { skip }, async (t) => {
        const { member, relay } = await relayedMember(t, program);
        const near = await clientOf(t, member.clientUrl);
        const compact = async () => near.compact((await near.put("other", "")).revision);
        const db = await open(t, relay.url);
        const watch = db.watch({ key: "k" });
        await watch.ready;
        for (let i = 0; i < 2; i++) await compact();
        // Without heartbeats only a probe notices the stall. So leave idle sockets for it, and cause it with a call.
        const needsProbe = server === "etcd" || path !== "over fetch";
        if (needsProbe) await Promise.all(times(8, () => db.get("k")));
        const [outcome, endStall] = [outcomeOf(watch), relay.stall()];
        if (needsProbe) db.get("k").catch(() => {});
        await near.put("k", "1");
        await compact();
        await refusal(member).finally(endStall);
        await near.put("k", "2");
        assert.deepEqual(await outcome, ["k=1", "k=2"]);
      });
    }
  }

  it("continues a watch whose fixed JWT has expired", async (t) => {
    const secret = join(tempFolder(), "secret");
    writeFileSync(secret, "s".repeat(32));
    const flags = [`--auth-token=jwt,sign-method=HS256,priv-key=${secret},ttl=8s`, "--bcrypt-cost=4"];
    const { member, relay } = await relayedMember(t, undefined, flags);
    const near = await clientOf(t, member.clientUrl, connect, { user: "root", password: "pw" });
    await near.auth.users.add("root", "pw");
    await near.auth.users.grantRole("root", "root");
    await near.auth.enable();
    const db = await clientOf(t, relay.url, connect, { token: await near.auth.authenticate("root", "pw") });
    const watch = db.watch({ key: "k" });
    await watch.ready;
    const read = () => db.get("missing").catch(({ code }) => code);
    assert.equal(await waitUntil("the token expires", PATIENT_MS, read), "Unauthenticated");
    const [outcome, endStall] = [outcomeOf(watch), relay.stall()];
    await near.put("k", "1");
    // With a pending call, the client notices the stall sooner.
    await Promise.all([read(), refusal(member)]).finally(endStall);
    await near.put("k", "2");
    assert.deepEqual(await outcome, ["k=1", "k=2"]);
  });
});
