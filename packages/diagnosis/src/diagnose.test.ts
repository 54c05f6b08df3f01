import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newHealthReport, newPeerHealth } from "@quorate/proto";
import { diagnose } from "./diagnose.ts";
import {
  lagOf,
  leaderOf,
  type MemberState,
  type Observations,
  type ObservedCertificate,
  type ObservedMember,
} from "./observations.ts";

const DAY_MS = 86_400_000;
const NOW_MS = Date.UTC(2030, 0, 1);

function member(n: number, state: Partial<MemberState> = {}, rest: Partial<ObservedMember> = {}): ObservedMember {
  return {
    id: 0xa0n + BigInt(n),
    name: `m${n}`,
    endpoint: `http://h${n}:2379`,
    peerUrls: [`http://h${n}:2380`],
    isLearner: false,
    error: undefined,
    certificates: [],
    state: {
      ...{ version: "3.5.30", isLeader: n === 1, hasLeader: true, revision: 70, compactRevision: 10 },
      ...{ commitIndex: 9_000, appliedIndex: 9_000, dbSize: 100, dbSizeInUse: 50, quota: 1_000, memory: "ok" },
      connected: [],
      ...state,
    },
    ...rest,
  };
}

const REPLICA = { isLearner: true, isReplica: true };
const dead = (n: number): ObservedMember => member(n, {}, { state: undefined, error: "refused" });
const leaderless = (n: number): ObservedMember => member(n, { isLeader: false, hasLeader: false });
const withThird = (third: ObservedMember) => ({ members: [member(1), member(2), third] });
const alarms = (type: "NOSPACE" | "CORRUPT", ...ids: bigint[]) => ({
  alarms: ids.map((memberId) => ({ memberId, type })),
});

/** The report of a member, with what it knows of m3. */
function health(own = {}, ofThird = {}): Partial<MemberState> {
  return { health: newHealthReport({ disk: "enough", peers: [newPeerHealth({ ID: 0xa3n, ...ofThird })], ...own }) };
}

const trio = (first, third) => ({ members: [member(1, first), member(2, health()), third] });
const SNAPSHOT = health({}, { replication: "snapshot" });
const SILENT = health({}, { replication: "silent" });

function certificate(use: ObservedCertificate["use"], fromDay: number, toDay: number): ObservedCertificate {
  return { use, subject: "CN=x", validFromMs: NOW_MS + fromDay * DAY_MS, validToMs: NOW_MS + toDay * DAY_MS };
}

function certified(...args: Parameters<typeof certificate>): Partial<Observations> {
  return withThird(member(3, {}, { certificates: [certificate(...args)] }));
}

function cluster(changes: Partial<Observations>): Observations {
  const healthy = { nowMs: NOW_MS, hasMemberList: true, alarms: [], foreignEndpoints: [], ...withThird(member(3)) };
  const facts = { lastEntry: undefined, memberIds: [], replicaIds: [], connected: [], corruptIds: [] };
  const raft = new Map((changes.members ?? healthy.members).flatMap(({ id, state }) => (state ? [[id, facts]] : [])));
  return { ...healthy, raft, isOneHistory: true, authError: undefined, clientCertificate: undefined, ...changes };
}

/** Each problem is "severity code", followed by its commands. */
const CASES: readonly (readonly [title: string, changes: Partial<Observations>, problems: string[], first?: RegExp])[] =
  [
    ["a healthy cluster", {}, []],
    [
      "a setting that only one member reports",
      trio(health({ settings: [{ name: "quota", value: "5" }] }), member(3, { quota: 2_000 })),
      [],
    ],
    [
      "a problem of a later release",
      withThird(member(3, health({ problems: [{ kind: "new", peers: [] }] }))),
      ["warning MemberProblem"],
      /^m3: new$/,
    ],
    [
      "a replica without its data",
      withThird(member(3, health({ problems: [{ kind: "data_missing", peers: [] }] }), REPLICA)),
      ["warning MemberProblem"],
    ],
    [
      "a member that has not yet applied its new peer URL",
      withThird(
        member(3, health({ problems: [{ kind: "peer_url", peers: [] }], configuredPeerUrls: ["http://h3:2380"] })),
      ),
      [],
    ],
    [
      "a repair in progress",
      withThird(member(3, { hasLeader: false, appliedIndex: 0, repair: { isInProgress: true, recent: 0 } })),
      ["error Repairing"],
    ],
    ["a past repair", withThird(member(3, { repair: { isInProgress: false, recent: 1 } })), ["warning Repaired"]],
    [
      "repeated repairs",
      withThird(member(3, { repair: { isInProgress: false, recent: 3 } })),
      ["error Repaired"],
      /^m3 .* 3 times/,
    ],
    ["a dead member", withThird(dead(3)), ["error MemberUnreachable; member remove a3"], /^m3 .*: refused$/],
    [
      "a lost quorum, without commands that need one",
      { members: [leaderless(1), dead(2), dead(3)] },
      ["error NoLeader", "error MemberUnreachable", "error MemberUnreachable"],
      /1 of 3 voters respond, and a quorum is 2/,
    ],
    [
      "a learner, which does not count for the quorum",
      { members: [leaderless(1), dead(2), { ...leaderless(3), isLearner: true }] },
      ["error NoLeader", "error MemberUnreachable"],
      /1 of 2 voters/,
    ],
    ["an election", { members: [1, 2, 3].map(leaderless) }, ["error NoLeader"], /3 of 3/],
    ["no response", { members: [dead(1)], hasMemberList: false }, ["error Unreachable", "error MemberUnreachable"]],
    ["a member that is cut off", withThird(leaderless(3)), ["error MemberCutOff"]],
    [
      "a member that has not started",
      withThird({ ...dead(3), name: "", endpoint: undefined }),
      ["error MemberNotStarted; member remove a3"],
      /^a3 /,
    ],
    ["a member that is joining", withThird(member(3, {}, { name: "" })), ["error MemberNotStarted"], /joining/],
    ["the greatest tolerated lag", withThird(member(3, { appliedIndex: 4_000 })), []],
    ["more lag", withThird(member(3, { appliedIndex: 3_999 })), ["warning MemberLags"], /5001 entries/],
    ["a replica in sync, above its quota", withThird(member(3, { dbSize: 2_000, needsRetention: true }, REPLICA)), []],
    ["a dead replica", withThird({ ...dead(3), ...REPLICA }), ["warning MemberUnreachable; member remove a3"]],
    ["a replica that is cut off", withThird({ ...leaderless(3), ...REPLICA }), ["warning MemberCutOff"]],
    ["a replica without memory", withThird(member(3, { memory: "exhausted" }, REPLICA)), ["warning Memory"]],
    ["a learner in sync", withThird(member(3, {}, { isLearner: true })), ["warning Learner; member promote a3"]],
    ["a learner that lags", withThird(member(3, { appliedIndex: 1 }, { isLearner: true })), ["warning MemberLags"]],
    ["80% of the quota", withThird(member(3, { dbSize: 800 })), []],
    ["no quota", withThird(member(3, { dbSize: 1e12, quota: undefined })), []],
    [
      "90% of the quota",
      withThird(member(3, { dbSize: 900 })),
      ["warning NearQuota; compact 70 --physical; defrag --cluster"],
      /^m3 uses 90% of the quota$/,
    ],
    [
      "NOSPACE",
      alarms("NOSPACE", 0xa1n, 0xa2n),
      ["error NoSpace; compact 70 --physical; defrag --cluster; alarm disarm"],
    ],
    [
      "NOSPACE after a compaction",
      { ...alarms("NOSPACE", 0xa1n), members: [member(1, { compactRevision: 70 })] },
      ["error NoSpace; defrag --cluster; alarm disarm"],
    ],
    ["one corrupt member", alarms("CORRUPT", 0xa3n), ["error Corrupt; member remove a3; alarm disarm"]],
    [
      "a corrupt member without a leader, whose vote is needed",
      { ...alarms("CORRUPT", 0xa2n), members: [leaderless(1), leaderless(2), dead(3)] },
      ["error NoLeader", "error Corrupt", "error MemberUnreachable"],
    ],
    ["a corrupt member that was removed", alarms("CORRUPT", 0xffn), ["error Corrupt; alarm disarm"]],
    ["corruption without a majority", alarms("CORRUPT", 0n), ["error Corrupt"], /no majority/],
    ["two corrupt members", alarms("CORRUPT", 0xa1n, 0xa2n), ["error Corrupt"], /no majority/],
    [
      "memory, with the error first",
      { members: [member(1, { memory: "high" }), member(2, { memory: "exhausted" })] },
      ["error Memory", "warning Memory"],
      /^m2 has reached/,
    ],
    [
      "a slow disk",
      withThird(member(3, { slowness: { cause: "disk", ownMs: 300.4, peersMs: 2 } })),
      ["warning MemberSlow"],
      /^m3 is slow: its disk takes 300 ms, against 2 ms at its peers$/,
    ],
    [
      "a slow member without figures",
      withThird(member(3, { slowness: { cause: "apply" } })),
      ["warning MemberSlow"],
      /^m3 is slow: applying entries is much slower than at its peers$/,
    ],
    [
      "a slow leader of a later release",
      { members: [member(1, { slowness: { cause: "network", ownMs: 90, peersMs: 1 } })] },
      ["warning MemberSlow"],
      /^m1 is slow: network takes 90 ms/,
    ],
    ["a low disk", withThird(member(3, { isDiskLow: true })), ["warning DiskSpace"], /^m3 is low on disk space$/],
    [
      "a low disk that the quorum needs",
      { members: [member(1), member(2, { isDiskLow: true }), dead(3)] },
      ["error DiskSpace", "error MemberUnreachable; member remove a3"],
    ],
    ["a certificate with 31 days left", certified("server", -334, 31), []],
    ["one with 29 days left", certified("peer", -336, 29), ["warning Certificate"], /peer .* m3 expires at 2030-01-30/],
    ["a short-lived certificate", certified("server", -1, 1), []],
    ["a short-lived one near its end", certified("server", -9, 1), ["warning Certificate"]],
    ["an expired certificate", certified("server", -9, -1), ["error Certificate"], /expired at 2029-12-31 00:00 UTC/],
    ["a certificate from the future", certified("server", 1, 99), ["error Certificate"], /not valid before/],
    ["the client's certificate", { clientCertificate: certificate("client", -9, -1) }, ["error Certificate"], /^Your/],
    [
      "a CA, once",
      { members: [1, 2].map((n) => member(n, {}, { certificates: [certificate("ca", -999, 5)] })) },
      ["warning Certificate"],
      /CA certificate CN=x/,
    ],
    ["a member that only the observer misses", trio({ connected: [0xa3n] }, dead(3)), ["warning MemberUnreachable"]],
    [
      "a frozen member with open connections",
      trio({ connected: [0xa3n], ...SILENT }, dead(3)),
      ["error MemberUnreachable"],
    ],
    [
      "a missing member without a witness",
      { members: [member(1, { connected: undefined }), dead(3)] },
      ["error MemberUnreachable"],
    ],
    ["a follower that the leader does not hear", trio(SILENT, member(3)), ["error MemberStalled"], /^m3 .* responses/],
    ["the same after its read has succeeded", trio(SILENT, member(3, { tested: "ok" })), []],
    ["the same just after its start", trio(SILENT, member(3, health({ hasJustStarted: true }))), []],
    [
      "a hung disk, which also silences a member",
      trio(SILENT, member(3, health({ stall: "disk" }))),
      ["error MemberStalled"],
      /its disk/,
    ],
    [
      "a pause in a snapshot",
      trio(SNAPSHOT, member(3, health({ stall: "append", stallMs: 9_000 }))),
      ["warning MemberLags"],
    ],
    [
      "a snapshot that never arrives",
      trio(SNAPSHOT, member(3, health({ stall: "append", stallMs: 90_000 }))),
      ["error MemberStalled"],
    ],
    [
      "commits that wait for a disk",
      trio(health({ stall: "commit" }), member(3, health({ stall: "disk" }))),
      ["error CommitStalled", "error MemberStalled"],
      /disk of m3$/,
    ],
    [
      "writes that wait for the leader's full disk",
      trio({ isDiskLow: true, ...health({ stall: "disk", disk: "full" }) }, member(3, health({ stall: "write" }))),
      ["error CommitStalled", "error DiskSpace"],
      /no write succeeds: it waits for the disk of m1$/,
    ],
    [
      "reads that wait for the leader's hung disk",
      trio(health({ stall: "disk" }), member(3, health({ stall: "read" }))),
      ["error CommitStalled", "error MemberStalled"],
      /disk of m1$/,
    ],
    [
      "a leader's hung disk that delays no other member",
      trio(health({ stall: "disk" }), member(3, health())),
      ["error MemberStalled"],
    ],
    [
      "commits that wait for a thin link",
      trio(health({ stall: "commit" }), member(3, health({ stall: "write", isReceiving: true }))),
      ["error CommitStalled"],
      /on the way to m3$/,
    ],
    [
      "a stall of a later release",
      withThird(member(3, health({ stall: "quantum" }))),
      ["error MemberStalled"],
      /quantum$/,
    ],
    [
      "a broken link",
      trio(health({}, { dialFailure: "name" }), member(3)),
      ["warning PeerLink"],
      /^m1 .* m3 .* not resolve$/,
    ],
    [
      "a refused peer certificate",
      trio(health({}, { dialFailure: "their_certificate" }), dead(3)),
      ["error MemberUnreachable", "warning PeerLink"],
    ],
    ["a full disk", withThird(member(3, { isDiskLow: true, isAway: true })), ["error DiskSpace"], /serves no clients/],
    [
      "a full disk on which a write waits",
      withThird(member(3, { isDiskLow: true, isAway: true, slowness: { cause: "disk", ownMs: 9_000, peersMs: 2 } })),
      ["error DiskSpace"],
    ],
    [
      "the same while too few others have space to take its clients",
      withThird(
        member(3, {
          isDiskLow: true,
          slowness: { cause: "disk", ownMs: 900, peersMs: 2 },
          ...health({ disk: "full" }),
        }),
      ),
      ["error DiskSpace"],
    ],
    [
      "a member with a full disk that remembers a leader",
      { members: [leaderless(1), member(2, { isDiskLow: true, isAway: true })] },
      ["error NoLeader", "error DiskSpace"],
    ],
    [
      "a follower whose leader denies that it leads",
      { members: [leaderless(1), member(2, { leaderId: 0xa1n })] },
      ["error NoLeader"],
    ],
    [
      "a process that hangs",
      trio(health({}, { dialFailure: "silent" }), dead(3)),
      ["error MemberUnreachable", "warning PeerLink"],
    ],
    [
      "an audit log without permission",
      withThird(member(3, { auditLog: "refusing", ...health({ auditError: "EPERM" }) })),
      ["error AuditLog"],
      /EPERM/,
    ],
    ["a refused login", { authError: "permission denied" }, ["error AccessDenied"], /permission denied/],
    ["an endpoint of another cluster", { foreignEndpoints: ["http://x:1"] }, ["error ForeignEndpoint"], /x:1/],
  ];

describe("diagnosis", () => {
  for (const [title, changes, expected, first] of CASES) {
    it(`judges ${title}`, () => {
      const problems = diagnose(cluster(changes));
      const found = problems.map(({ severity, code, advice }) =>
        [`${severity} ${code}`, ...advice.flatMap(({ command }) => command?.join(" ") ?? [])].join("; "),
      );
      assert.deepEqual(found, expected);
      for (const { advice } of problems) assert.notEqual(advice.length, 0);
      if (first !== undefined) assert.match(problems[0]!.summary, first);
    });
  }

  it("knows the lag only with a leader, and never reports a negative one", () => {
    assert.equal(lagOf(member(2), cluster({ members: [dead(1), member(2)] })), undefined);
    assert.equal(lagOf(member(2, { appliedIndex: 9_001 }), cluster({})), 0);
  });
});

it("diagnosis: names the missing member for which the cluster waits", () => {
  const lastAdvice = (third: ObservedMember) => diagnose(cluster(withThird(third)))[0]!.advice.at(-1)!.text;
  assert.match(lastAdvice(dead(3)), /^Until m3 runs.*finish an upgrade.*defragment.*NOSPACE alarm by itself$/);
  assert.match(lastAdvice({ ...dead(3), isLearner: true }), /^Until m3 runs.*finish an upgrade$/);
  assert.match(
    lastAdvice({ ...dead(3), isLearner: true, name: "", endpoint: undefined }),
    /^Until a3 .*finish an upgrade$/,
  );
});

it("diagnosis: says first whether a compaction can help, or how to find out", () => {
  const adviceFor = (...members) => diagnose(cluster({ ...alarms("NOSPACE", 0xa1n), members }))[0].advice;
  assert.match(adviceFor(member(1))[0].text, /only old revisions.*largest prefixes/);
  assert.match(adviceFor(member(1, { needsRetention: true }))[0].text, /will help/);
  assert.match(adviceFor(member(1, { hasFewOldRevisions: true }))[0].text, /cannot help/);
  assert.equal(adviceFor(member(1), member(2, { hasFewOldRevisions: true, revision: 69 }))[1].command[0], "compact");
});

it("diagnosis: offers no command as a remedy while current keys fill the quota", () => {
  const stepsFor = (state) => {
    const members = [member(1, { hasFewOldRevisions: true, dbSize: 1_190, ...state })];
    const [{ advice }] = diagnose(cluster({ ...alarms("NOSPACE", 0xa1n), members }));
    return advice.flatMap(({ text, command }) => (command ? `${text}: ${command[0]}` : []));
  };
  assert.deepEqual(stepsFor({ dbSizeInUse: 1_180 }), [
    "Only after you have raised the quota, allow writes again: alarm",
  ]);
  for (const state of [{ dbSizeInUse: 500 }, { dbSizeInUse: 1_180, quota: 5_000 }])
    assert.deepEqual(stepsFor(state), ["Release the free space: defrag", "Allow writes again: alarm"]);
});

it("diagnosis: does not advise a forced cluster while a majority is known to run", () => {
  const miscertified = { ...dead(2), error: "Hostname/IP does not match certificate's altnames" };
  const [{ code, advice }] = diagnose(cluster({ members: [leaderless(1), miscertified, dead(3)] }));
  assert.equal(code, "NoLeader");
  assert.doesNotMatch(JSON.stringify(advice), /are down|--force-new-cluster/);
});

it("diagnosis: says that an added member must leave the directory on which it has founded a cluster", () => {
  const added = { ...dead(2), name: "", endpoint: undefined };
  const { advice } = diagnose(cluster({ members: [leaderless(1), added] })).at(-1);
  assert.match(JSON.stringify(advice), /--initial-cluster-state existing.*move its data directory aside/);
});

it("diagnosis: blames a second process of a member, and not its network", () => {
  const problems = [{ kind: "peer_duplicate", peers: [0xa3n], addresses: ["10.0.0.3", "10.0.0.9"] }];
  const witness = health({ problems }, { replication: "stuck", dialFailure: "other" });
  const found = diagnose(cluster({ members: [member(1, witness), member(2, witness), member(3, health())] }));
  assert.deepEqual(
    found.map(({ severity, summary }) => `${severity} ${summary}`),
    ["error m3 runs twice: processes with its ID connect from 10.0.0.3 and from 10.0.0.9"],
  );
});

it("diagnosis: names a second process of the leader first, and gives no advice on the network beside it", () => {
  const problems = [{ kind: "peer_duplicate", peers: [0xa3n], addresses: ["10.0.0.3", "10.0.0.9"] }];
  for (const [stall, ofLeader] of [
    ["write", ""],
    ["append", ""],
    ["", "commit"],
  ]) {
    const members = [
      member(1, { ...health({ problems, stall }), isLeader: false }),
      member(2, health({ stall: "apply" })),
      member(3, { ...health({ stall: ofLeader }), isLeader: true }),
    ];
    const found = diagnose(cluster({ members }));
    assert.equal(found[0].kind, "peer_duplicate");
    assert.doesNotMatch(JSON.stringify(found), /network|MTU/);
    assert.match(JSON.stringify(found), /check its disk and its log/);
  }
});

it("diagnosis: describes each slow disk once", () => {
  const slow = (amount) => health({ problems: [{ kind: "slow_disk", peers: [], amount }] });
  const slowest = { ...slow(2_000), slowness: { cause: "disk" } };
  const problems = diagnose(cluster({ members: [member(1, slow(310)), member(2, slow(300)), member(3, slowest)] }));
  assert.deepEqual(
    problems.map(({ code }) => code),
    ["MemberProblem", "MemberSlow"],
  );
  assert.match(problems[0].summary, /m1, m2 is slow.* 300 to 310 ms$/);
});

it("diagnosis: chooses the leader of the highest term, unless that member denies it", () => {
  const leader = (...members) => leaderOf(cluster({ members }))?.name;
  const follower = (n, of) => member(n, { isLeader: false, leaderId: 0xa0n + of, term: 3 });
  assert.equal(leader(member(1, { term: 2 }), member(2, { isLeader: true, term: 3, commitIndex: 8_000 })), "m2");
  assert.equal(leader(member(1, { term: 2 }), follower(2, 3n), dead(3)), "m3");
  assert.equal(leader(leaderless(1), follower(2, 1n)), undefined);
  assert.equal(leader(member(1, { term: 2 }), member(2, { isLeader: true, commitIndex: 9_001 })), "m2");
});

it("diagnosis: says that a join needs no help, at each of its stages", () => {
  const advice = (observed) => diagnose(cluster(observed))[0].advice.map(({ text }) => text);
  const waiting = { strayEndpoints: [{ endpoint: "http://h4:2379", error: "refused" }] };
  assert.match(advice(waiting)[1], /already, wait/);
  assert.match(advice(withThird({ ...leaderless(3), isLearner: true }))[0], /just joined, wait/);
  assert.match(advice(withThird(member(3, {}, { isLearner: true })))[0], /--join it promotes itself/);
  assert.doesNotMatch(advice(withThird(leaderless(3))).join(), /joined/);
});
