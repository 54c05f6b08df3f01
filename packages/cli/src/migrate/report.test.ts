import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  AlarmType,
  newAlarmMember,
  newHashKVResponse,
  newMember,
  newResponseHeader,
  newStatusResponse,
} from "@quorate/proto";
import { formatReport, reportOn } from "./report.ts";

const MB = 1_000_000;
const NAMES = ["m1", "m2", "m3"];
const ASKED = { isBack: false, variables: new Map() };

/** A healthy member of a cluster that m1 leads, with overrides. */
function member(name, { status, http, read, ...rest } = {}) {
  const ID = BigInt(name.slice(1));
  const port = 2378 + Number(ID);
  const flags = ["--name", name, `--data-dir=/data/${name}`];
  return {
    member: newMember({ ID, name, clientURLs: [`http://10.0.0.1:${port}`], peerURLs: ["http://10.0.0.1:1"], ...rest }),
    seen: {
      value: {
        url: `http://10.0.0.1:${port}`,
        read: read ?? { value: "done" },
        status: newStatusResponse({
          header: newResponseHeader({ clusterId: 7n, memberId: ID, revision: 100 }),
          version: "3.5.30",
          leader: 1n,
          raftIndex: 200,
          raftAppliedIndex: 200,
          dbSize: 20 * MB,
          dbSizeInUse: 10 * MB,
          ...status,
        }),
        http: {
          clusterVersion: "3.5.0",
          clock: { leastMs: -500, mostMs: 500 },
          isQuorate: false,
          quotaBytes: 2_000 * MB,
          flags,
          v2: "off",
          ...http,
        },
      },
    },
  };
}

function clusterOf(members, rest = {}) {
  const hashes = new Map(members.map(({ member: { ID } }) => [ID, newHashKVResponse({ hash: 5 })]));
  const data = { kind: "compared", revision: 100, hashes };
  return { members, alarms: { value: [] }, downgrade: undefined, users: { kind: "off" }, data, ...rest };
}

const cluster = (changes = {}, rest = {}) =>
  clusterOf(
    NAMES.map((name) => member(name, changes[name] ?? changes.all)),
    rest,
  );

/** What is not ok, as "mark about: text". */
function remarks(view) {
  const { findings } = reportOn(view, ASKED);
  return findings.filter(({ mark }) => mark !== "ok").map(({ mark, about, text }) => `${mark} ${about}: ${text}`);
}

const FOUR = ["m1", "m2", "m3", "m4"].map((name) => member(name));
const silent = (name, error, rest = {}) => ({ ...member(name, rest), seen: { error } });

describe("cli/migrate/report", () => {
  it("says that it has ignored a token if there is also a user", () => {
    const textOf = (login) => formatReport(reportOn(cluster(), { ...ASKED, ...login }), "simple");
    const [user, token] = [{ name: "root", password: "p" }, "a.b.c"];
    assert.match(textOf({ user, token }), /look +login +.*token was ignored/);
    assert.doesNotMatch(textOf({ user }) + textOf({ token }), /token was ignored/);
  });

  it("warns only about disk space in a healthy cluster, and prints its commands", () => {
    const report = reportOn(cluster(), ASKED);
    assert.deepEqual(remarks(cluster()), [
      `look disk: each member needs ${"291 MB"} free for its data directory: run df there`,
    ]);
    assert.equal(report.canGo, true);
    assert.equal(report.members, "3 members. etcd: m1, m2 and m3");
    const commands = report.steps.flatMap((step) => step.commands);
    assert.deepEqual(commands, [
      "export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.1:2380,http://10.0.0.1:2381",
      "ETCDCTL_ENDPOINTS=http://10.0.0.1:2380 etcdctl snapshot save before-the-change.db",
      ...["m2", "m3"].flatMap((name, i) => [
        `df -h /data/${name}`,
        "systemctl stop etcd",
        `quorate --name ${name} --data-dir=/data/${name}`,
        `until ETCDCTL_ENDPOINTS=http://10.0.0.1:${2380 + i} etcdctl endpoint health; do sleep 1; done`,
      ]),
      // The leader comes last.
      "etcdctl move-leader 2",
      "df -h /data/m1",
      "systemctl stop etcd",
      "quorate --name m1 --data-dir=/data/m1",
      "until ETCDCTL_ENDPOINTS=http://10.0.0.1:2379 etcdctl endpoint health; do sleep 1; done",
    ]);
  });

  const version = (text, clusterVersion = text.replace(/\d+$/, "0")) => ({
    status: { version: text },
    http: { clusterVersion },
  });
  const DIFFERENT = new Map(
    NAMES.map((name, i) => [BigInt(i + 1), newHashKVResponse({ hash: name === "m3" ? 6 : 5 })]),
  );

  for (const [what, view, expected] of [
    ["etcd 3.4", cluster({ all: version("3.4.45") }), /^stop versions: etcd 3\.4\.45: upgrade to 3\.5 first/],
    ["a newer etcd", cluster({ all: version("3.8.0") }), /^stop versions: etcd 3\.8\.0: Quorate was tested with/],
    ["no version", cluster({ m2: version("old") }), /^stop versions: 3\.5\.30 and old is not an etcd version/],
    [
      "an upgrade half done",
      cluster({ m3: version("3.6.14", "3.5.0") }),
      /^stop versions: members run etcd 3\.5\.30 and 3\.6\.14/,
    ],
    [
      "a release that damages data",
      cluster({ all: version("3.5.2") }),
      /^look versions: etcd 3\.5\.0 to 3\.5\.2 may damage/,
    ],
    [
      "a cluster version that lags",
      cluster({ all: version("3.6.14", "3.5.0") }),
      /^stop versions: .* version is still 3\.5\.0/,
    ],
    ["a downgrade", cluster({}, { downgrade: "3.5.0" }), /^stop downgrade: a downgrade to 3\.5\.0 is in progress/],
    [
      "a member that is down",
      clusterOf([...FOUR, silent("m5", "connect ECONNREFUSED")]),
      /^stop health: m5 is unreachable: connect/,
    ],
    [
      "a member that never started",
      clusterOf([...FOUR, silent("m5", "none", { name: "" })]),
      /^stop health: 5 was added and has not started/,
    ],
    [
      "a member without a quorum",
      cluster({ m2: { read: { error: "timed out" } } }),
      /^stop health: m2 cannot read: timed out/,
    ],
    ["two leaders", cluster({ m2: { status: { leader: 2n } } }), /^stop leader: the members do not agree/],
    [
      "a cluster without a voter to spare",
      clusterOf([member("m1"), member("m2"), member("m3"), silent("m4", "down")]),
      /^stop health: m4 is unreachable: down\nstop quorum: only 2 of 4 voters would remain/,
    ],
    ["no leader", cluster({ all: { status: { leader: 0n } } }), /^stop leader: there is none/],
    ["one member", clusterOf([member("m1")]), /^look quorum: the only voter: clients wait/],
    [
      "two members",
      clusterOf([member("m1"), member("m2")]),
      /^look quorum: two voters: clients wait about 6 s while each migrates/,
    ],
    ["a learner", cluster({ m3: { isLearner: true } }), /^look learner: m3 is a learner.*\nlook quorum: two voters/],
    [
      "a member far behind",
      cluster({ all: { status: { raftIndex: 90_000, raftAppliedIndex: 90_000 } }, m3: {} }),
      /^stop log: m3 is 89800 entries behind/,
    ],
    [
      "clocks apart",
      cluster({ m3: { http: { clock: { leastMs: 7_000, mostMs: 8_000 } } } }),
      /^look clocks: m3 is at least 6 s ahead of m1/,
    ],
    [
      "no space",
      cluster({}, { alarms: { value: [newAlarmMember({ memberID: 2n, alarm: AlarmType.NOSPACE })] } }),
      /^stop alarms: NOSPACE on m2/,
    ],
    [
      "damage",
      cluster({}, { alarms: { value: [newAlarmMember({ alarm: AlarmType.CORRUPT })] } }),
      /^stop alarms: CORRUPT on the cluster/,
    ],
    [
      "unknown alarms",
      cluster({}, { alarms: { error: "permission denied" } }),
      /^look alarms: unknown \(permission denied\)/,
    ],
    [
      "data that differs",
      cluster({}, { data: { kind: "compared", revision: 9, hashes: DIFFERENT } }),
      /^stop data: differs at revision 9: m1 and m2 \| m3/,
    ],
    ["much data", cluster({}, { data: { kind: "large", revision: 9 } }), /^look data: not compared, .*hashkv --rev 9/],
    [
      "data that nobody compared",
      cluster({}, { data: { kind: "failed", error: "no" } }),
      /^look data: not compared: no/,
    ],
    [
      "a quota nearly used up",
      cluster({ m1: { status: { dbSize: 1_900 * MB } } }),
      /^look size: m1 uses 1\.9 GB of its 2\.0 GB quota/,
    ],
    ["auth without a login", cluster({}, { users: { kind: "anonymous" } }), /^look users: .* --user root/],
    [
      "signed tokens",
      cluster({}, { users: { kind: "known", name: "root", tokens: "signed" } }),
      /^look users: tokens are signed/,
    ],
    ["keys of the v2 API", cluster({ m1: { http: { v2: "keys" } } }), /^stop v2 API: m1 has keys/],
    [
      "the v2 API without keys",
      cluster({ m1: { http: { v2: "empty" } } }),
      /^look v2 API: m1 serves it but has no keys/,
    ],
    [
      "a flag that Quorate lacks",
      cluster({ m2: { http: { flags: ["--discovery=http://x"] } } }),
      /^stop flags: m2: remove --discovery: /,
    ],
    [
      "a flag without effect",
      cluster({ all: { http: { flags: ["--unsafe-no-fsync"] } } }),
      /^look flags: m1, m2 and m3: --unsafe-no-fsync has no effect/,
    ],
    [
      "an unknown flag",
      cluster({ m2: { http: { flags: ["--new-thing"] } } }),
      /^stop flags: m2: flag provided but not defined: -new-thing/,
    ],
    [
      "a configuration file",
      cluster({ m2: { http: { flags: ["--config-file=/e.yml"] } } }),
      /^look flags: m2: settings are in \/e\.yml/,
    ],
    [
      "a restriction on a port without TLS",
      cluster({ m2: { http: { flags: ["--listen-client-urls=http://10.0.0.1:1", "--client-cert-auth"] } } }),
      /^stop flags: m2: Quorate will not start: --client-cert-auth would have no effect/,
    ],
    [
      "a restriction whose URL may be in a variable",
      cluster({ m2: { http: { flags: ["--peer-client-cert-auth"] } } }),
      /^look flags: m2: Quorate will not start, unless ETCD_ variables .* --peer-client-cert-auth would have no/,
    ],
    [
      "a restriction whose CA may be in a variable",
      cluster({ m2: { http: { flags: ["--listen-client-urls=https://10.0.0.1:1", "--client-cert-auth"] } } }),
      /^look flags: m2: Quorate will not start, unless ETCD_ variables .* needs --trusted-ca-file/,
    ],
    [
      "a restriction beside a configuration file",
      cluster({ m2: { http: { flags: ["--config-file=/e.yml", "--client-crl-file=crl"] } } }),
      /^look flags: m2: settings are in .*\nlook flags: m2: etcd ignores --client-crl-file .*security\.crl-file/,
    ],
    [
      "settings in the environment",
      cluster({ m2: { http: { flags: [] } } }),
      /^look flags: m2: settings are in ETCD_ variables/,
    ],
    [
      "flags that do not show",
      cluster({ m2: { http: { flags: undefined } } }),
      /^look flags: m2: not visible to clients/,
    ],
  ]) {
    it(`reports ${what}`, () => {
      const found = remarks(view).filter((remark) => !remark.startsWith("look disk"));
      assert.match(found.join("\n"), expected);
      assert.equal(found.length, expected.source.split("\\n").length);
      const { canGo, steps } = reportOn(view, ASKED);
      assert.equal(canGo, !found[0].startsWith("stop"));
      assert.equal(steps.length > 0, canGo);
    });
  }

  it("ends with the errors to fix and the warnings", () => {
    const broken = cluster({ m2: { read: { error: "timed out" } } });
    const text = formatReport(reportOn(broken, ASKED), "simple");
    assert.match(text, /cannot migrate to Quorate yet\. Fix this first:\n {2}health: m2 cannot read: timed out\n$/);
    assert.match(formatReport(reportOn(cluster(), ASKED), "simple"), /can migrate to Quorate\. See disk above\.\n$/);
    assert.deepEqual(JSON.parse(formatReport(reportOn(broken, ASKED), "json")).canGo, false);
  });

  const OURS = {
    http: { isQuorate: true, flags: ["--auto-defrag", "--data-dir", "/data/m", "--advertise-version", "3.5.30"] },
  };

  it("continues a partial migration, or reverts it with --back", () => {
    const mixed = cluster({ m1: OURS });
    const programs = (options) =>
      reportOn(mixed, options).steps.flatMap(({ commands }) =>
        commands.filter((line) => /^(etcd|quorate) /.test(line)),
      );
    assert.equal(reportOn(mixed, ASKED).members, "3 members. Quorate: m1; etcd: m2 and m3");
    assert.deepEqual(programs(ASKED), [
      "quorate --name m2 --data-dir=/data/m2",
      "quorate --name m3 --data-dir=/data/m3",
    ]);
    assert.deepEqual(programs({ ...ASKED, isBack: true }), ["etcd --data-dir /data/m"]);
  });

  it("does not guess the program of a member that serves no HTTP to clients", () => {
    const hidden = cluster({ m3: { http: { isQuorate: undefined } } });
    assert.equal(reportOn(hidden, ASKED).members, "3 members. etcd: m1 and m2; etcd or Quorate: m3");
  });

  it("migrates back if all members run Quorate, with an export if there is no copy for etcd", () => {
    const report = reportOn(cluster({ all: OURS }), ASKED);
    assert.equal(report.direction, "to-etcd");
    assert.match(formatReport(report, "simple"), /can migrate back to etcd/);
    assert.ok(!formatReport(report, "simple").includes("quorate export"));
    const large = { ...OURS, status: { dbSizeInUse: 300 * MB } };
    const commands = reportOn(cluster({ all: large }), ASKED).steps.flatMap((step) => step.commands);
    assert.deepEqual(commands.slice(2, 5), [
      "systemctl stop quorate",
      "quorate export --to /data/m.exported --data-dir /data/m",
      "etcd --data-dir /data/m.exported",
    ]);
  });

  it("escapes text from the cluster in messages and commands", () => {
    const evil = "m2\nrm -rf ~; $(reboot) `halt` 'x' \u001b[2J";
    const view = clusterOf([
      member("m1"),
      member("m2", { name: evil, http: { flags: ["--name", evil, "--data-dir", "a b"] } }),
      member("m3"),
    ]);
    const text = formatReport(
      reportOn(view, { isBack: false, variables: new Map([["ETCDCTL_CACERT", "it's.crt"]]) }),
      "simple",
    );
    assert.ok(!text.includes("\u001b"));
    assert.ok(!/^rm /m.test(text));
    assert.ok(text.includes("ETCDCTL_CACERT='it'\\''s.crt'"));
    assert.ok(text.includes("df -h 'a b'"));
    const word = "\"$(printf 'm2\\012rm -rf ~; $(reboot) `halt` \\047x\\047 \\033[2J')\"";
    assert.ok(text.includes(`quorate --name ${word} --data-dir 'a b'`));
  });
});
