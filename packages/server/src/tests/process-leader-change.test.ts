/**
 * Clients that require a leader, as kube-apiserver does, while the leader is killed or stopped and while a member
 * restarts.
 */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { Metadata, StatusCode } from "@quorate/grpc";
import { get, LabClient, LabCluster, type LabMember, watchPrefix } from "@quorate/harness";
import { KVService, LeaseService, WatchService } from "@quorate/proto";
import { request } from "@quorate/testkit";

const metadata = Metadata.of([["hasleader", "true"]]);
/** Long enough for any election to end within three timeouts on a busy machine. */
const FLAGS = ["--election-timeout=3000"];
const LEASE = 7n;

/** Each resolves with what went wrong, or with "". */
const PROBES: Readonly<Record<string, (member: LabMember) => Promise<string>>> = {
  range: async ({ client }) => (await client.call(KVService.range, get("a"), { metadata })).status.message,
  timeToLive: async ({ client }) =>
    (await client.call(LeaseService.leaseTimeToLive, { ID: LEASE, keys: false }, { metadata })).status.message,
  keepAlive: async ({ client }) => {
    const stream = client.stream(LeaseService.leaseKeepAlive, metadata);
    stream.call.send({ ID: LEASE });
    const { message } = await stream.ended;
    return message || (stream.messages[0]?.TTL === 600 ? "" : "not renewed");
  },
  watch: async ({ client }) => {
    const stream = client.stream(WatchService.watch, metadata);
    stream.call.write(watchPrefix("a"));
    const [created] = await stream.until(1);
    stream.call.cancel();
    return created === undefined ? (await stream.ended).message : "";
  },
  json: async ({ place }) => {
    const options = { body: `{"ID":${LEASE}}`, headers: { "Grpc-Metadata-HasLeader": "true" } };
    const { body } = await request(place.clientPort, "POST", "/v3/lease/keepalive", options);
    return body.includes('"TTL":"600"') ? "" : body;
  },
  health: async ({ place }) => {
    const { status, body } = await request(place.clientPort, "GET", "/health");
    return status === 200 ? "" : body;
  },
};

async function start(t: TestContext): Promise<LabCluster> {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: FLAGS });
  await (await cluster.leader()).client.ok(LeaseService.leaseGrant, { ID: LEASE, TTL: 600 });
  return cluster;
}

/** Repeats every probe on every follower until the leader has been replaced. Returns the distinct failures. */
async function failuresDuring(cluster: LabCluster, replace: () => Promise<unknown>): Promise<string[]> {
  const failures = new Set<string>();
  let isOver = false;
  const loops = (await cluster.followers()).flatMap((member) =>
    Object.entries(PROBES).map(async ([name, probe]) => {
      while (!isOver) {
        const failure = await probe(member);
        if (failure !== "") failures.add(`${name}: ${failure}`);
      }
    }),
  );
  try {
    await replace();
    await cluster.leader();
  } finally {
    isOver = true;
  }
  await Promise.all(loops);
  return [...failures];
}

describe("server/process-leader-change", () => {
  for (const how of ["kill", "stop"] as const) {
    it(`fails no call on the followers during a ${how} of the leader`, async (t) => {
      const cluster = await start(t);
      const leader = await cluster.leader();
      assert.deepEqual(await failuresDuring(cluster, () => leader[how]()), []);
    });
  }

  it("keeps streams open until a stopping leader has a successor", async (t) => {
    const cluster = await start(t);
    const leader = await cluster.leader();
    const client = new LabClient(leader.place.clientPort);
    t.after(() => client.close());
    const stream = client.stream(WatchService.watch, metadata);
    stream.call.write(watchPrefix("a"));
    await stream.until(1);
    const followers = await cluster.followers();
    const signal = (name: NodeJS.Signals): void => {
      for (const { running } of followers) if (running.kind === "spawned") running.child.kill(name);
    };
    signal("SIGSTOP");
    const stopped = leader.stop();
    await leader.logged("leadership transfer starting");
    stream.call.write(watchPrefix("b"));
    assert.equal((await stream.until(2)).length, 2, "it serves during the transfer");
    signal("SIGCONT");
    assert.equal((await stream.ended).message, "etcdserver: server stopped");
    await stopped;
  });

  it("holds calls after a restart until there is a leader", async (t) => {
    const cluster = await start(t);
    await Promise.all(cluster.members.map((member) => member.kill()));
    const [first, second] = cluster.members as [LabMember, LabMember];
    await cluster.boot(first);
    await first.wait("it listens", () => first.status());
    const held = Object.entries(PROBES).flatMap(([name, probe]) => (name === "health" ? [] : [probe(first)]));
    const impatient = await first.client.call(KVService.range, get("a"), { metadata, timeoutMs: 100 });
    assert.equal(impatient.status.code, StatusCode.DeadlineExceeded);
    await cluster.boot(second);
    assert.deepEqual((await Promise.all(held)).filter(Boolean), []);
  });
});
