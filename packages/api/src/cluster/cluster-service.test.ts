import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { describe, it, type TestContext } from "node:test";
import { EMPTY_BYTES, StatusCode } from "@quorate/base";
import { addedMemberId } from "@quorate/machine";
import {
  ConfChangeType,
  encodeUtf8,
  ClusterService as Methods,
  newConfChange,
  newHistoryQuery,
  newMemberAddRequest,
  newMemberPromoteRequest,
  newMemberUpdateRequest,
} from "@quorate/proto";
import { NO_CREDENTIALS } from "../call/call.ts";
import type { PeerResponse } from "../etcd-server.ts";
import { ServiceLab } from "../testing/service-lab.ts";
import { SingleMember, type SingleMemberOptions } from "../testing/single-member.ts";
import { ClusterService } from "./cluster-service.ts";

const sha1 = (bytes: Uint8Array): Uint8Array => new Uint8Array(createHash("sha1").update(bytes).digest());
const SECONDS = 1_790_000_000;
const OTHER = 7n;
const THIRD = 8n;

/** A member whose connections the test controls. */
class ConnectedMember extends SingleMember {
  readonly since = new Map<bigint, number>();
  progress: { match: number; leaderMatch: number } | undefined = undefined;

  override activeSince(id: bigint): number | undefined {
    return this.since.get(id);
  }

  override learnerProgress(id: bigint): { readonly match: number; readonly leaderMatch: number } | undefined {
    return this.progress ?? super.learnerProgress(id);
  }
}

type Lab = { readonly lab: ServiceLab; readonly server: ConnectedMember };

function start(t: TestContext, options: SingleMemberOptions = {}): Lab {
  const server = new ConnectedMember(options);
  const service = new ClusterService(server, { sha1, unixSeconds: () => SECONDS });
  return { server, lab: new ServiceLab(t, server, [service]) };
}

const add = (...peerURLs: string[]) => newMemberAddRequest({ peerURLs });
const addLearner = (...peerURLs: string[]) => newMemberAddRequest({ peerURLs, isLearner: true });
const answer = (status: number, text: string): PeerResponse => ({ status, body: encodeUtf8(text) });

const { InvalidArgument, FailedPrecondition, NotFound, Unavailable, Unknown } = StatusCode;
const UNHEALTHY = `${Unavailable} etcdserver: unhealthy cluster`;
const NOT_STARTED = `${Unknown} etcdserver: re-configuration failed due to not enough started members`;
const NO_MEMBER = `${NotFound} etcdserver: member not found`;

describe("api/cluster-service", () => {
  it("tells a probe that it is stale once it is removed", async (t) => {
    const { lab, server } = start(t);
    const probe = () => lab.ok(Methods.memberList, { linearizable: false, history: newHistoryQuery() });
    assert.equal((await probe()).isStale, false);
    const removal = newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: server.memberId });
    server.machine.parts.cluster.applyConfChange(removal);
    assert.equal((await probe()).isStale, true);
  });

  it("refuses another spelling of a peer URL that is taken, and stores a URL as it is written", async (t) => {
    const { lab, server } = start(t);
    const [long, short] = ["http://[0:0:0:0:0:0:0:0001]:7", "http://[::1]:7"];
    const { member } = await lab.ok(Methods.memberAdd, addLearner(long));
    assert.deepEqual(member.peerURLs, [long]);
    const update = (ID: bigint) => newMemberUpdateRequest({ ID, peerURLs: [short] });
    assert.match(await lab.failure(Methods.memberUpdate, update(server.memberId)), /Peer URLs already exists/);
    assert.match(await lab.failure(Methods.memberAdd, add(short)), /Peer URLs already exists/);
    await lab.ok(Methods.memberUpdate, update(member.ID));
  });

  it("adds a member under the id that etcd would give it, and lists it without a name", async (t) => {
    const { lab, server } = start(t);
    const response = await lab.ok(Methods.memberAdd, add(" http://b:1 ", "http://a:1"));
    const id = addedMemberId(["http://a:1", "http://b:1"], SECONDS, sha1);
    const member = {
      ID: id,
      name: "",
      peerURLs: ["http://a:1", "http://b:1"],
      clientURLs: [],
      isLearner: false,
      isReplica: false,
    };
    assert.deepEqual(response.member, member);
    assert.deepEqual(response.header, {
      clusterId: server.clusterId,
      memberId: server.memberId,
      revision: 0,
      raftTerm: 2,
    });
    const ids = response.members.map(({ ID }) => ID);
    assert.deepEqual(
      ids,
      [id, server.memberId].sort((a, b) => (a < b ? -1 : 1)),
    );
    assert.deepEqual((await lab.ok(Methods.memberList, { linearizable: false })).members, response.members);
  });

  it("rejects invalid URLs, URLs in use, and a second learner", async (t) => {
    const { lab } = start(t);
    const bad = `${InvalidArgument} etcdserver: given member URLs are invalid`;
    assert.equal(await lab.failure(Methods.memberAdd, add()), bad);
    assert.equal(await lab.failure(Methods.memberAdd, add("ftp://a:1")), bad);
    assert.equal(await lab.failure(Methods.memberAdd, add("http://a:1/path")), bad);
    const added = await lab.ok(Methods.memberAdd, addLearner("http://a:1"));
    assert.equal(added.member?.isLearner, true);
    const exists = `${FailedPrecondition} etcdserver: Peer URLs already exists`;
    assert.equal(await lab.failure(Methods.memberAdd, addLearner("http://a:1", "http://b:1")), exists);
    const tooMany = `${FailedPrecondition} etcdserver: too many learner members in cluster`;
    assert.equal(await lab.failure(Methods.memberAdd, addLearner("http://c:1")), tooMany);
  });

  it("adds a member only if a quorum of the new cluster has been connected for five seconds, unless the check is off", async (t) => {
    const { lab, server } = start(t);
    for (const id of [OTHER, THIRD, 13n]) server.join(id, false);
    server.advance(6_000);
    server.since.set(OTHER, 0);
    // Two of four are connected, and a cluster of five needs three.
    assert.equal(await lab.failure(Methods.memberAdd, add("http://a:1")), UNHEALTHY);
    server.since.set(THIRD, 1_001);
    assert.equal(await lab.failure(Methods.memberAdd, add("http://a:1")), UNHEALTHY);
    assert.equal(await lab.failure(Methods.memberAdd, addLearner("http://a:1")), UNHEALTHY);
    server.since.set(THIRD, 1_000);
    await lab.ok(Methods.memberAdd, addLearner("http://a:1"));
    await lab.ok(Methods.memberAdd, add("http://b:1"));
    const lax = start(t, { limits: { strictReconfigCheck: false } });
    lax.server.join(OTHER, false);
    await lax.lab.ok(Methods.memberAdd, add("http://a:1"));
    await lax.lab.ok(Methods.memberAdd, add("http://b:1"));
  });

  it("adds no voter while too few members have started, and lets a cluster of one grow", async (t) => {
    const { lab } = start(t);
    const { member } = await lab.ok(Methods.memberAdd, add("http://a:1"));
    assert.equal(await lab.failure(Methods.memberAdd, add("http://b:1")), NOT_STARTED);
    await lab.ok(Methods.memberRemove, { ID: member!.ID });
  });

  it("removes a connected voter only if the others have been connected for five seconds", async (t) => {
    const { lab, server } = start(t);
    server.join(OTHER, false);
    server.join(THIRD, false);
    server.advance(6_000);
    server.since.set(OTHER, 1_000);
    server.since.set(THIRD, 1_001);
    assert.equal(await lab.failure(Methods.memberRemove, { ID: THIRD }), UNHEALTHY);
    server.since.set(THIRD, 1_000);
    await lab.ok(Methods.memberRemove, { ID: THIRD });
  });

  it("always removes learners and disconnected members, and others while a quorum remains", async (t) => {
    const { lab, server } = start(t);
    server.join(OTHER, false);
    server.join(THIRD, false);
    assert.equal(await lab.failure(Methods.memberRemove, { ID: 99n }), NO_MEMBER);
    server.since.set(OTHER, 0);
    server.advance(6_000);
    // Two of three are connected: removing either would leave one.
    assert.equal(await lab.failure(Methods.memberRemove, { ID: OTHER }), UNHEALTHY);
    assert.equal(await lab.failure(Methods.memberRemove, { ID: server.memberId }), UNHEALTHY);
    const { members } = await lab.ok(Methods.memberRemove, { ID: THIRD });
    assert.equal(members.length, 2);
    assert.equal(await lab.failure(Methods.memberRemove, { ID: THIRD }), NO_MEMBER);
    server.join(11n, true);
    await lab.ok(Methods.memberRemove, { ID: 11n });
  });

  it("accepts any URLs in an update, except another member's", async (t) => {
    const { lab, server } = start(t);
    server.join(OTHER, false);
    const request = newMemberUpdateRequest({ ID: OTHER, peerURLs: ["nonsense", "http://a:1"] });
    const { members } = await lab.ok(Methods.memberUpdate, request);
    assert.deepEqual(members.find(({ ID }) => ID === OTHER)?.peerURLs, ["nonsense", "http://a:1"]);
    assert.equal(await lab.failure(Methods.memberUpdate, { ID: 99n, peerURLs: [] }), NO_MEMBER);
    const taken = { ID: server.memberId, peerURLs: ["nonsense"] };
    const exists = `${FailedPrecondition} etcdserver: Peer URLs already exists`;
    assert.equal(await lab.failure(Methods.memberUpdate, taken), exists);
  });

  it("promotes a learner that has nine tenths of the leader's log", async (t) => {
    const { lab, server } = start(t);
    server.join(OTHER, true);
    server.progress = { match: 89, leaderMatch: 100 };
    const request = newMemberPromoteRequest({ ID: OTHER });
    const notReady = "etcdserver: can only promote a learner member which is in sync with leader";
    assert.equal(await lab.failure(Methods.memberPromote, request), `${FailedPrecondition} ${notReady}`);
    server.progress = { match: 90, leaderMatch: 100 };
    const { members } = await lab.ok(Methods.memberPromote, request);
    assert.equal(members.find(({ ID }) => ID === OTHER)?.isLearner, false);
    const notLearner = `${FailedPrecondition} etcdserver: can only promote a learner member`;
    assert.equal(await lab.failure(Methods.memberPromote, request), notLearner);
    server.progress = undefined;
    assert.equal(await lab.failure(Methods.memberPromote, { ID: 99n }), NO_MEMBER);
  });

  it("forwards a promotion to the leader, and retries after an unusable response", async (t) => {
    const { lab, server } = start(t);
    server.follow(OTHER);
    const asked: string[] = [];
    const answers: (PeerResponse | undefined)[] = [
      undefined,
      answer(408, "timeout"),
      answer(200, '[{"id":18249187646912138824,"peerURLs":["http://a:1"],"name":"n","clientURLs":[]}]'),
      answer(404, "membership: ID not found\n"),
      answer(412, "etcdserver: can only promote a learner member which is in sync with leader\n"),
      answer(412, "membership: can only promote a learner member\n"),
    ];
    server.leaderAnswers = (path, body, token) => {
      asked.push(path);
      // An etcd leader needs the caller's token.
      assert.equal(token, "letters.7");
      assert.deepEqual(body, EMPTY_BYTES);
      return answers.shift();
    };
    const request = newMemberPromoteRequest({ ID: 18249187646912138824n });
    const client = { credentials: { ...NO_CREDENTIALS, token: "letters.7" } };
    const refusal = (): Promise<string> => lab.failure(Methods.memberPromote, request, client);
    const members = (await lab.call(Methods.memberPromote, request, client)).response?.members ?? [];
    assert.deepEqual(asked, Array(3).fill("/members/promote/18249187646912138824"));
    assert.deepEqual(
      members.map(({ ID, name, peerURLs }) => [ID, name, peerURLs]),
      [[18249187646912138824n, "n", ["http://a:1"]]],
    );
    assert.equal(await refusal(), NO_MEMBER);
    const notReady = "etcdserver: can only promote a learner member which is in sync with leader";
    assert.equal(await refusal(), `${FailedPrecondition} ${notReady}`);
    const notLearner = `${FailedPrecondition} etcdserver: can only promote a learner member`;
    assert.equal(await refusal(), notLearner);
  });

  it("makes a member list linearizable only on request", async (t) => {
    const { lab, server } = start(t);
    server.failure = "Timeout";
    assert.equal((await lab.ok(Methods.memberList, { linearizable: false })).members.length, 1);
    const timeout = `${Unavailable} etcdserver: request timed out`;
    assert.equal(await lab.failure(Methods.memberList, { linearizable: true }), timeout);
    assert.equal(server.confirmedReads, 1);
  });
});
