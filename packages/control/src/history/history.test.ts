import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { newMember } from "@quorate/machine";
import { encodeUtf8 } from "@quorate/proto";
import { HistoryKeeper } from "./keeper.ts";
import { conflicts, formatLabel, mayCopyFrom, parseLabel } from "./label.ts";
import { formatHistoryFile, LEARNING, parseHistoryFile, UNMARKED } from "./record.ts";
import { checkHistory, formatReport } from "./survey.ts";

const since = "2026-01-02T03:04:05.678Z";
const begun = { origin: "bootstrap", since, revision: undefined };
const known = (id, more = {}) => ({ kind: "known", id, ...begun, holders: [], ...more });
const restored = (revision) => ({ kind: "new", origin: "restore", since, revision });
const label = (memberId, history) => ({ clusterId: 9n, memberId, history });

describe("control/history/record", () => {
  const record = known(0xffff_ffff_ffff_fffen, { origin: "restore", revision: 7, savedMs: 8, holders: [2n, 3n] });

  it("reads what it wrote, in a file and in a label", () => {
    for (const history of [record, known(1n, { origin: "upgrade", isContinued: true }), restored(5), LEARNING]) {
      assert.deepEqual(parseHistoryFile(formatHistoryFile(history)), history);
      assert.deepEqual(parseLabel(formatLabel(label(1n, history))), label(1n, history));
    }
  });

  it("notices every changed character, and every cut", () => {
    const text = formatHistoryFile(record).trimEnd();
    for (let at = 0; at < text.length; at++) {
      const flipped = String.fromCharCode(text.charCodeAt(at) ^ 1);
      assert.equal(parseHistoryFile(text.slice(0, at) + flipped + text.slice(at + 1)), undefined, `at ${at}`);
      assert.equal(parseHistoryFile(text.slice(0, at)), undefined);
    }
  });
});

describe("control/history/label", () => {
  for (const [what, own, peer, isConflict, mayCopy] of [
    ["one ID", known(1n), known(1n), false, true],
    ["two IDs", known(1n), known(2n), true, false],
    ["a peer without the ID yet", known(1n), UNMARKED, false, false],
    ["no ID on either side", UNMARKED, UNMARKED, false, true],
    ["the end of an upgrade", UNMARKED, known(1n, { origin: "upgrade" }), false, true],
    ["an old directory beside a new bootstrap", UNMARKED, known(1n), false, false],
    ["a directory without the ID that its member stored", UNMARKED, known(1n, { holders: [1n] }), true, false],
    ["a damaged record", LEARNING, known(1n, { holders: [1n] }), false, true],
    ["restores of one revision", restored(5), restored(5), false, true],
    ["restores of two revisions", restored(5), restored(6), true, false],
    ["a restore beside a bootstrap", restored(5), known(1n), true, false],
  ]) {
    it(`${isConflict ? "refuses" : "accepts"} ${what}, and ${mayCopy ? "copies" : "does not copy"}`, () => {
      const [a, b] = [label(1n, own), label(2n, peer)];
      assert.deepEqual([conflicts(a, b), conflicts(b, a), mayCopyFrom(a, b)], [isConflict, isConflict, mayCopy]);
    });
  }

  it("copies from a peer without an ID only if that still waits for this member's", () => {
    const copies = (own, peer, hasServed) => mayCopyFrom(label(1n, own), label(2n, peer), hasServed);
    const fresh = { kind: "new", ...begun };
    assert.ok(copies(known(1n), fresh, true));
    assert.ok(copies(known(1n, { origin: "upgrade" }), UNMARKED, true));
    assert.ok(!copies(known(1n), fresh, false));
    assert.ok(!copies(known(1n, { holders: [3n] }), fresh, true));
    for (const peer of [fresh, UNMARKED]) assert.ok(!copies(known(1n, { origin: "force-new-cluster" }), peer, true));
  });

  it("copies from an earlier release only without an ID", () => {
    assert.equal(mayCopyFrom(label(1n, UNMARKED), undefined), true);
    assert.equal(mayCopyFrom(label(1n, known(1n)), undefined), false);
  });
});

describe("control/history/survey", () => {
  /** The message for member 1 of history 1, or undefined. A peer without a record is down. */
  function check(peers, dataDir = "/theirs", responder = undefined) {
    const members = [UNMARKED, ...peers].map((_, i) => newMember({ id: BigInt(i + 1), peerUrls: [`${i + 1}`] }));
    const get = ({ url }, done) => {
      const history = peers[Number(url) - 2];
      done(
        history && {
          status: 200,
          headers: {},
          body: encodeUtf8(formatReport({ label: label(responder ?? BigInt(url), history), dataDir })),
        },
      );
    };
    const verdicts = [];
    const own = { label: label(1n, known(1n, { holders: [2n, 3n] })), dataDir: "/own", members, isBlank: false };
    checkHistory(own, get, (refusal) => verdicts.push(refusal?.message));
    assert.equal(verdicts.length, 1);
    return verdicts[0];
  }

  it("exits only if its own history cannot have a quorum", () => {
    assert.equal(check([known(2n), undefined]), undefined);
    assert.equal(check([known(2n), known(2n), undefined, undefined]), undefined);
    assert.match(check([known(2n), known(2n)]), /^\/own holds history 1 .* but \/theirs .* holds history 2 /);
    assert.match(check([known(2n)]), /holds history 2/);
  });

  it("counts a member of another history once, at however many URLs it responds", () => {
    assert.equal(check([known(2n), known(2n)], "/theirs", 2n), undefined);
  });

  it("stays beside peers that have lost their disks", () => {
    const empty = { kind: "new", ...begun };
    assert.equal(check([empty, empty]), undefined);
  });

  it("keeps a peer's control characters off the terminal", () => {
    assert.match(check([known(2n)], "/a\u001b[2J\nb"), /but \/a\?\[2J\?b of member/);
  });
});

describe("control/history/keeper", () => {
  /** Member 1 of history 1, whose peers respond with the records in `peers`. */
  function running(holders = [2n, 3n], origin = "bootstrap") {
    const world = {
      raft: { lead: 0n },
      extras: {},
      peers: new Map(),
      nowMs: 0,
      requests: 0,
      refusals: [],
      tick: undefined,
    };
    const members = new Map([1n, 2n, 3n].map((id) => [id, newMember({ id, name: "m", peerUrls: [`${id}`] })]));
    const machine = { parts: { cluster: { members } } };
    const keeper = new HistoryKeeper(known(1n, { holders, origin }), {
      server: {
        clusterId: 9n,
        memberId: 1n,
        machine,
        raft: world.raft,
        now: () => world.nowMs,
        activeSince: () => {},
      },
      log: { firstIndex: () => 1, lastIndex: () => 5, term: () => 2 },
      logger: silentLogger,
      save: (_record, done) => done(true),
      timers: {
        every: (_ms, tick) => {
          world.tick = tick;
          return () => {};
        },
      },
      get: ({ url }, done) => {
        world.requests++;
        const history = world.peers.get(BigInt(url));
        const { ids, ...extras } = world.extras;
        const report = { label: { ...label(BigInt(url), history), ...ids }, isStored: true, ...extras };
        done(history && { status: 200, headers: {}, body: encodeUtf8(formatReport(report)) });
      },
      onRefused: ({ code }) => world.refusals.push(code),
    });
    keeper.start();
    const advance = (ms) => {
      for (const until = world.nowMs + ms; world.nowMs < until; world.nowMs += 100) world.tick();
    };
    return { world, keeper, advance, machine };
  }

  for (const [what, snapshotTerm, isContinued] of [
    ["a log that etcd has compacted", 2, true],
    ["a log that etcdutl has restored", 1, false],
  ])
    it(`${isContinued ? "marks" : "does not mark"} an ID as continued that it draws on ${what}`, () => {
      const members = new Map([[1n, newMember({ id: 1n, name: "m", clientUrls: ["1"] })]]);
      const server = { clusterId: 9n, memberId: 1n, machine: { parts: { cluster: { members } } }, raft: { lead: 1n } };
      const keeper = new HistoryKeeper(UNMARKED, {
        server: { ...server, now: () => 0, activeSince: () => {}, confirmRead: (done) => done() },
        log: { firstIndex: () => 4, lastIndex: () => 9, term: (index) => (index === 3 ? snapshotTerm : 2) },
        logger: silentLogger,
        save: (_record, done) => done(true),
        newId: () => 7n,
        date: () => since,
        timers: { every: () => () => {} },
      });
      keeper.start();
      keeper.afterStep();
      assert.deepEqual([keeper.id, keeper.isContinued], [7n, isContinued]);
    });

  it("sees no other history in a member that was removed while it drew the first ID after an upgrade", () => {
    const treatment = (ownOrigin, memberId, fields) => {
      const { keeper, machine } = running([], ownOrigin);
      machine.parts.cluster.removed = new Set([4n]);
      const header = formatLabel(label(memberId, known(2n, { origin: "upgrade", holders: [], ...fields })));
      const seen = [keeper.admits(header)];
      const body = encodeUtf8(JSON.stringify({ label: header, hasServed: true, isClaiming: false }));
      keeper.serve({ method: "POST", body }, ({ status }) => seen.push(status));
      return seen;
    };
    assert.deepEqual(treatment("upgrade", 4n), [true, 410]);
    assert.deepEqual(treatment("upgrade", 2n), [false, 200]);
    assert.deepEqual(treatment("upgrade", 4n, { holders: [2n] }), [false, 200]);
    assert.deepEqual(treatment("upgrade", 4n, { origin: "bootstrap" }), [false, 200]);
    assert.deepEqual(treatment("force-new-cluster", 4n), [false, 200]);
  });

  it("asks its peers once if all have the ID, and it has a leader", () => {
    const { world, advance } = running();
    world.raft.lead = 1n;
    for (const id of [2n, 3n]) world.peers.set(id, known(1n));
    advance(3_600_000);
    assert.equal(world.requests, 2);
  });

  it("shows its ID to clients only once most voters have stored it", () => {
    const { world, keeper, advance } = running([]);
    advance(200);
    assert.deepEqual([keeper.id, keeper.isPending], [0n, true]);
    world.peers.set(2n, known(1n));
    advance(1_000);
    assert.deepEqual([keeper.id, keeper.isPending], [1n, false]);
  });

  it("exits for peers that were not listening yet when they first showed another history", () => {
    const { world, keeper, advance } = running();
    const knock = () => [2n, 3n].map((id) => keeper.admits(formatLabel(label(id, known(2n)))));
    advance(1_000);
    assert.deepEqual(knock(), [false, false]);
    advance(10_000);
    for (const id of [2n, 3n]) world.peers.set(id, known(2n));
    knock();
    advance(1_000);
    assert.deepEqual(world.refusals, ["OtherHistory"]);
  });

  it("serves beside a restored stray while a peer of its own history has a leader, also as a replica", () => {
    for (const isReplica of [false, true]) {
      const { world, keeper, advance, machine } = running();
      Object.assign(machine.parts.cluster.members.get(1n), { isReplica, isLearner: isReplica });
      world.extras = { hasLeader: true };
      world.peers.set(2n, known(2n, { origin: "restore" })).set(3n, known(1n));
      advance(10_000);
      assert.deepEqual([world.refusals, keeper.isSuperseded], [[], false]);
    }
  });

  const successor = { ids: { clusterId: 8n }, hasLeader: true, peerUrls: ["1", "2", "3"] };
  for (const [what, origin, at, extras, lead, expected] of [
    ["a restored quorum", "restore", [2n, 3n], successor, 0n, "exits"],
    ["a restored quorum, as a learner that remembers its leader", "restore", [2n, 3n], successor, 2n, "exits"],
    ["one restored member", "restore", [2n], successor, 0n, "serves no keys"],
    ["a forced member", "force-new-cluster", [2n], { hasLeader: true }, 0n, "serves no keys"],
    ["a drill that has no place for it", "restore", [2n, 3n], { ...successor, peerUrls: [] }, 0n, "serves no keys"],
    [
      "one stray at two URLs",
      "restore",
      [2n, 3n],
      { ...successor, ids: { clusterId: 8n, memberId: 7n } },
      0n,
      "serves no keys",
    ],
    ["an unrelated cluster", "bootstrap", [2n, 3n], { ...successor, peerUrls: [] }, 0n, "serves"],
    ["strays without a leader", "restore", [2n, 3n], { ...successor, hasLeader: false }, 0n, "serves"],
    ["a drill, while it has a leader", "restore", [2n, 3n], successor, 1n, "serves"],
    ["a drill with its cluster ID, while it has a leader", "restore", [2n, 3n], { hasLeader: true }, 1n, "serves"],
  ]) {
    it(`${expected} beside ${what}`, () => {
      for (const delayMs of [0, 600_000]) {
        const { world, keeper, advance } = running();
        world.raft.lead = lead;
        advance(delayMs);
        world.extras = extras;
        for (const id of at) world.peers.set(id, known(2n, { origin }));
        advance(4_000);
        const serving = keeper.isSuperseded ? "serves no keys" : "serves";
        assert.equal(world.refusals.length > 0 ? "exits" : serving, expected);
        world.raft.lead = 1n;
        assert.equal(keeper.isSuperseded, false);
      }
    });
  }
});
