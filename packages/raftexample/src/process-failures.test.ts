/** Members of the example are paused, stopped and killed: reads stay correct, and every request gets a response. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { ProcessCluster, type Reply, request } from "@quorate/testkit";

const MEMBERS = [1, 2, 3];
/** The test's client waits so long that the member's own timeout of 7 s ends a request, even on a busy machine. */
const PATIENT = { timeoutMs: 60_000 };

describe("raftexample/processes, failures", () => {
  let cluster: ProcessCluster;

  before(async () => {
    cluster = await ProcessCluster.start({ places: 3, founders: 3, snapshotCount: 50 });
  });

  after(() => cluster.stop());

  it("serves no stale linearizable read from a leader that was paused during an election", async () => {
    const old = await cluster.leader(MEMBERS);
    const rest = MEMBERS.filter((id) => id !== old);
    await put(old, "paused", "before");
    cluster.pause(old);
    const waiting = get(old, "paused");
    const next = await cluster.leader(rest);
    await put(next, "paused", "after");
    cluster.resume(old);
    const answer = await waiting;
    assert.ok(answer.status === 503 || answer.body === "after", `${answer.status} ${answer.body}`);
    await cluster.leader(MEMBERS);
    assert.equal((await get(old, "paused")).body, "after");
    assert.equal((await get(old, "paused?consistent=serializable")).body, "after");
  });

  it("transfers leadership when the leader gets SIGTERM", async () => {
    const old = await cluster.leader(MEMBERS);
    const rest = MEMBERS.filter((id) => id !== old);
    assert.deepEqual(await cluster.end(old, "SIGTERM"), { code: 0, signal: null });
    const next = await cluster.leader(rest);
    assert.match(cluster.process(next).output(), /received MsgTimeoutNow from/);
    assert.match(cluster.process(old).output(), /starts to transfer leadership to/);
    cluster.startMember(old);
    await cluster.leader(MEMBERS);
  });

  it("waits neither for an election timeout nor for a request's timeout when the leader is killed", async () => {
    const old = await cluster.leader(MEMBERS);
    const rest = MEMBERS.filter((id) => id !== old);
    await cluster.settled(MEMBERS);
    await cluster.end(old, "SIGKILL");
    const reply = await request(cluster.apiPort(rest[0] as number), "PUT", "/lost", { body: "first" });
    // The write fails if the follower forwarded it before it noticed the leader's exit.
    if (reply.status !== 204) assertUnavailable(reply, "the leader changed; the write may still take effect\n");
    await put(await cluster.leader(rest), "lost", "again");
    assert.match(rest.map((id) => cluster.process(id).output()).join(), new RegExp(`forgetting leader ${old}`));
    cluster.startMember(old);
    await cluster.leader(MEMBERS);
  });

  it("recovers from log and snapshot after all three were killed", async () => {
    const leader = await cluster.leader(MEMBERS);
    for (let n = 0; n < 120; n++) await put(leader, `durable-${n % 40}`, `${n}`);
    await cluster.settled(MEMBERS);
    await Promise.all(MEMBERS.map((id) => cluster.end(id, "SIGKILL")));
    for (const id of MEMBERS) {
      assert.ok(readdirSync(join(cluster.dataDir(id), "member/snap")).some((name) => name.endsWith(".snap")));
    }
    for (const id of MEMBERS) cluster.startMember(id);
    await cluster.leader(MEMBERS);
    await cluster.settled(MEMBERS);
    for (const id of MEMBERS) {
      for (let key = 0; key < 40; key++)
        assert.equal((await get(id, `durable-${key}?consistent=serializable`)).body, `${80 + key}`);
    }
  });

  it("responds 503 after its own timeout in a minority, serves local reads, and recovers once there is a quorum", async () => {
    const alone = await cluster.leader(MEMBERS);
    const [first, second] = MEMBERS.filter((id) => id !== alone) as [number, number];
    await put(alone, "minority", "known");
    await Promise.all([cluster.end(first, "SIGKILL"), cluster.end(second, "SIGKILL")]);
    const [write, read, added, removed, local] = await Promise.all([
      request(cluster.apiPort(alone), "PUT", "/minority", { ...PATIENT, body: "late" }),
      get(alone, "minority"),
      // Both changes of membership may be committed later, so they are ones that the cluster will then refuse.
      request(cluster.apiPort(alone), "POST", "/1", { ...PATIENT, body: "http://127.0.0.1:1" }),
      request(cluster.apiPort(alone), "DELETE", "/9", PATIENT),
      get(alone, "minority?consistent=serializable"),
    ]);
    assertUnavailable(write, "not committed in time; it may still take effect\n");
    assertUnavailable(read, "no quorum confirmed the read in time\n");
    assertUnavailable(added, "not applied in time; it may still take effect\n");
    assertUnavailable(removed, "not applied in time; it may still take effect\n");
    assert.deepEqual([local.status, local.body], [200, "known"]);
    const status = await cluster.status(alone);
    assert.notEqual(status?.state, "StateLeader", "a leader without a quorum steps down");
    cluster.startMember(first);
    await put(await cluster.leader([alone, first]), "minority", "again");

    // Lose the quorum again: pending requests must get a response when the member is stopped.
    await cluster.end(first, "SIGKILL");
    const waiting = ["PUT", "GET"].map((method) =>
      request(cluster.apiPort(alone), method, "/waiting?consistent=linearizable"),
    );
    // Requests are handled in order of arrival, so once a later one completes, those two are pending.
    await cluster.wait("the member answers", () => cluster.status(alone));
    const [exit, ...answers] = await Promise.all([cluster.end(alone, "SIGTERM"), ...waiting]);
    assert.deepEqual(exit, { code: 0, signal: null });
    for (const answer of answers) assertUnavailable(answer, "this member is stopping\n");
  });

  async function put(id: number, key: string, value: string): Promise<void> {
    const { status, body } = await request(cluster.apiPort(id), "PUT", `/${key}`, { body: value });
    assert.equal(status, 204, body);
  }

  function get(id: number, target: string): Promise<Reply> {
    return request(cluster.apiPort(id), "GET", `/${target}`, PATIENT);
  }
});

function assertUnavailable({ status, headers, body }: Reply, message: string): void {
  assert.deepEqual([status, body, headers["retry-after"]], [503, message, "1"]);
}
