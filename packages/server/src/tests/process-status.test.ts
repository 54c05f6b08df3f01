/** `status`, the dashboard and the metrics in outages in which every member still claims to have a leader. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, moveLeader, put, SERVER_MAIN, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { commandOutput, etcdRelease, freePort, request, SlowLink } from "@quorate/testkit";
import { LONG_TIMEOUTS, statusAt, untilStatus } from "../testing/node-status.ts";

/** A member writes its streams as the server, so this shape on its peer port loses what it sends. */
const SMALL_MTU = { loses: (bytes, isFromServer) => isFromServer && bytes > 1_400 };
const ETCD = etcdRelease("3.7");
/** With this timeout a busy machine causes no election. */
const PATIENT = "--election-timeout=2000";

/** Starts three members with a link in front of each peer port. m1 leads. */
async function behindLinks(t, { flags = [], program = undefined, flagsOf = async (_member) => [] } = {}) {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3, program, flags: [PATIENT, ...flags] });
  const { members } = cluster;
  const links = members.map(() => new SlowLink({}, t));
  for (const [i, member] of members.entries()) {
    const listen = `--listen-peer-urls=${urlOf(await links[i].intercept(member.place.peerPort))}`;
    await cluster.boot(member, [listen, ...(await flagsOf(member))]);
  }
  await Promise.all(members.map((member) => member.loggedReady()));
  await moveLeader(members, members[0]);
  await members[0].client.ok(KVService.put, put("small", "1"));
  await cluster.settled();
  return { cluster, members, links };
}

function putLarge(member, bytes = 3_000) {
  return member.client.call(KVService.put, put("large", "x".repeat(bytes)));
}

function untilMetric(member, line) {
  const scrape = () => request(member.place.clientPort, "GET", "/metrics");
  return member.wait(line, async () => (await scrape()).body.includes(`\n${line}\n`) || undefined);
}

/** m3 hears the leader, but neither its streams nor its single messages arrive. */
function muteThird(links) {
  links[0].shape = { only: "POST /raft ", loses: () => true };
  links[2].shape = { only: "/raft/stream", loses: (bytes, isFromServer) => isFromServer && bytes < 100 };
}

describe("server/process-status", { concurrency: 2 }, () => {
  it("reports a leader whose large packets are lost, and changes no key", async (t) => {
    const { cluster, members, links } = await behindLinks(t, { flags: ["--auto-leader-transfer=false"] });
    const before = await members[0].ready();
    await untilStatus(cluster, [], members[1]);
    assert.equal((await members[0].ready()).header.revision, before.header.revision);
    links[0].shape = SMALL_MTU;
    await members[0].client.call(KVService.put, put("large", "x".repeat(3_000)), { timeoutMs: 3_000 });
    // The leader does not call it a stall yet.
    assert.deepEqual((await statusAt(cluster.clientUrls, "--command-timeout=10s")).codes, ["error CommitStalled"]);
    const { exitCode, text } = await untilStatus(cluster, ["error CommitStalled"], members[1], /reach m2, m3/);
    assert.equal(exitCode, 1);
    assert.match(text, /leader m1 cannot commit.*heartbeats reach m2, m3, but its entries do not.*MTU.*stop m1/);
    await untilMetric(members[0], 'quorate_server_stalled{cause="commit"} 1');
    links[0].shape = {};
    await untilMetric(members[0], 'quorate_server_stalled{cause="commit"} 0');
    await untilStatus(cluster, [], members[1]);
  });

  it("keeps a leader on a thin link, and replaces one whose large packets are lost", async (t) => {
    const { cluster, members, links } = await behindLinks(t);
    const [first, second] = members;
    links[0].shape = { only: "/raft/stream/msgapp", bytesPerSecond: 100_000 };
    await putLarge(first, 700_000);
    await untilMetric(first, "etcd_debugging_mvcc_keys_total 2");
    assert.match(first.log, /cannot commit its entries/);
    assert.doesNotMatch(first.log, /stepping down/);
    await cluster.settled();

    links[0].shape = SMALL_MTU;
    await putLarge(first);
    await cluster.wait("a large put succeeds", async () => (await putLarge(second)).response);
    assert.notEqual(await cluster.leader(), first);
    const { exitCode, text } = await untilStatus(cluster, ["warning LeaderSteppedDown"], second);
    assert.equal(exitCode, 0);
    assert.match(text, /m1 gave up its leadership.*MTU/);
    await untilMetric(first, 'quorate_server_leader_transfers_total{reason="stall"} 1');
  });

  it("reports an idle follower whose responses are lost", async (t) => {
    const { cluster, members, links } = await behindLinks(t);
    muteThird(links);
    assert.deepEqual((await statusAt(cluster.clientUrls)).codes, ["error MemberStalled"]);
    await untilMetric(members[2], 'quorate_server_stalled{cause="read"} 1');
    const { text } = await untilStatus(cluster, ["error MemberStalled"], members[2], /hears the leader/);
    assert.match(text, /m3 cannot serve requests: it hears the leader, but its responses do not arrive/);
  });

  it("reports both faults in a cluster of etcd", { skip: ETCD.skip }, async (t) => {
    const { cluster, members, links } = await behindLinks(t, { program: ETCD.program });
    muteThird(links);
    const { text } = await untilStatus(cluster, ["error MemberStalled"]);
    assert.match(text, /m3 cannot serve requests: a linearizable read does not complete/);
    links[0].shape = SMALL_MTU;
    await putLarge(members[0]);
    assert.match((await untilStatus(cluster, ["error CommitStalled"])).text, /leader m1 cannot commit/);
  });

  for (const [name, { program, skip }] of [
    ["Quorate", {}],
    ["etcd", ETCD],
  ]) {
    it(`advises no removal of a member of ${name} that only the observer cannot reach`, { skip }, async (t) => {
      const flagsOf = async () => [`--advertise-client-urls=${urlOf(await freePort())}`];
      const { cluster, members } = await behindLinks(t, { program, flagsOf });
      const mapped = await statusAt([members[1].clientUrl]);
      assert.deepEqual([mapped.exitCode, mapped.codes], [0, Array(2).fill("warning MemberUnreachable")]);
      assert.doesNotMatch(mapped.text, /"remove"/);
      assert.match(mapped.text, /--advertise-client-urls/);
      assert.equal(mapped.text.includes("has not been checked"), name === "etcd");
      await members[2].kill();
      const { text } = await untilStatus(cluster, ["error MemberUnreachable", "warning StrayEndpoint"]);
      assert.match(text, /m3 cannot be reached.*"remove"/);
    });
  }

  it("waits longer for a login that is only slow", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--bcrypt-cost=4"] });
    const [{ clientUrl, place }] = cluster.members;
    for (const line of ["user add root:secret", "auth enable"])
      await commandOutput(process.execPath, [SERVER_MAIN, ...line.split(" "), `--endpoints=${clientUrl}`]);
    const distant = urlOf(await new SlowLink({ roundTripMs: 1_300 }, t).open(place.clientPort));
    assert.deepEqual((await statusAt([distant], "--user=root:secret")).problems, []);
  });

  it("notes an advertised client URL that does not respond, and finds no problem in it", async (t) => {
    const dead = urlOf(await freePort());
    const flags = [`--advertise-client-urls=${dead}`];
    const { clientUrls } = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const args = [SERVER_MAIN, "status", ...LONG_TIMEOUTS, `--endpoints=${clientUrls}`];
    const text = await commandOutput(process.execPath, args);
    assert.match(text, new RegExp(`Note: .*m1 \\(${dead}\\).*--advertise-client-urls.*\\nNo problems found`, "s"));
  });

  it("names a dead endpoint that is no member", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const dead = urlOf(await freePort());
    const { exitCode, codes, text } = await statusAt([...cluster.clientUrls, dead]);
    assert.deepEqual([exitCode, codes], [0, ["warning StrayEndpoint"]]);
    assert.match(text, new RegExp(`No member of this cluster is at ${dead}.*has one member`));
  });
});
