import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StartError } from "@quorate/base";
import { type Directory, decideStart, type StartFlags } from "./decide.ts";

/**
 * What release 0.5.0 decided, recorded by running its start on real directories with every combination of the flags.
 * A start consists of all rows that match it: a way or a refusal, and the effect of --force-new-cluster.
 *
 * `*` matches any value, and `-` means that the flag or file is absent. `joining` is the record of an unfinished join.
 * `peers` says that --initial-cluster lists this member and another. The directories with a log are described below.
 */
const TABLE = `
directory          joining state    peers discovery join          restore force   start
nothing            *       new      *     -         -             -       *       bootstrap
nothing            *       new      *     yes       -             -       *       bootstrap discovers
nothing            *       new      *     -         -             yes     *       restore
nothing            *       existing *     -         -             -       *       join-added
nothing            *       existing *     yes       -             -       *       join-added discovers
nothing            *       existing *     -         -             yes     *       join-added ignoresRestore
nothing            *       new      yes   -         voter         -       *       bootstrap-or-join
nothing            *       new      yes   -         voter         yes     *       restore
nothing            *       new      -     -         voter         -       *       join
nothing            *       new      -     -         voter         yes     *       join ignoresRestore
nothing            *       existing *     -         voter         -       *       join
nothing            *       existing *     -         voter         yes     *       join ignoresRestore
nothing            *       *        *     -         replica       -       *       join
nothing            *       *        *     -         replica       yes     *       join ignoresRestore

*-log              -       new      *     -         *             *       *       restart mayBootstrap
*-log              -       new      *     yes       -             -       *       restart
*-log              -       existing *     *         *             *       *       restart
*-log              yes     new      *     -         -             *       *       restart mayBootstrap
*-log              yes     new      *     yes       -             -       *       restart
*-log              yes     existing *     *         -             *       *       restart
*-log              yes     *        *     -         voter|replica *       *       resume-join

nothing            *       *        *     *         *             *       on|any  force ignored
new-log|empty-log  *       *        *     *         *             *       on|any  force ignored
voter-log          *       *        *     *         *             *       on      force checked
voter-log          *       *        *     *         *             *       any     force unchecked
learner-log        *       *        *     *         *             *       on      force checked
learner-log        *       *        *     *         *             *       any     force unchecked
damaged-log        *       *        *     *         *             *       on      force BadData: cannot check that the quorum is lost
damaged-log        *       *        *     *         *             *       any     force unchecked
removed-log        *       *        *     *         *             *       on|any  force BadCluster: does not list it

only-backend       *       *        *     *         *             *       *       BadData: holds a backend, but there is no log
only-snapshot      *       *        *     *         *             *       *       BadData: holds a snapshot, but there is no log
unfinished-restore -       *        *     *         *             *       *       BadData: holds a restore that was not finished
unfinished-export  -       *        *     *         *             *       *       BadData: holds an export that was not finished
etcd-proxy         *       *        *     *         *             *       *       BadData: holds the data of an old etcd proxy
`;

const logOf = (memberId: bigint) => ({
  memberId,
  snapshot: { metadata: { confState: { voters: [1n], learners: [2n] } } },
  entries: [],
});

const LOGS = {
  "voter-log": { stored: logOf(1n) },
  "learner-log": { stored: logOf(2n) },
  "removed-log": { stored: logOf(3n) },
  "empty-log": { stored: { memberId: 1n, snapshot: undefined, entries: [] } },
  "damaged-log": { stored: { error: new Error("bad checksum") } },
  "new-log": { stored: logOf(1n), isNew: true },
};
const OTHERS = ["nothing", "only-backend", "only-snapshot", "unfinished-restore", "unfinished-export", "etcd-proxy"];

/** The values of each column. The force `any` is --force-new-cluster with --force-new-cluster-ignore-quorum. */
const COLUMNS = [
  [...Object.keys(LOGS), ...OTHERS],
  ["-", "yes"],
  ["new", "existing"],
  ["-", "yes"],
  ["-", "yes"],
  ["-", "voter", "replica"],
  ["-", "yes"],
  ["-", "on", "any"],
];

const COMBINATIONS = COLUMNS.reduce((all, values) => all.flatMap((some) => values.map((v) => [...some, v])), [[]]);

const ROWS = TABLE.trim()
  .split(/\n+/)
  .slice(1)
  .map((line) => line.split(/ +/))
  .map((cells) => ({
    patterns: cells.slice(0, COLUMNS.length).map((cell) => new RegExp(`^(${cell.replace("*", ".*")})$`)),
    start: cells.slice(COLUMNS.length).join(" "),
  }));

function isPossible([directory, joining, , peers, discovery, join, restore]: string[]): boolean {
  // The record of a join is in the folder `member`, which an unfinished restore or export has not created yet.
  if (directory.startsWith("unfinished") && joining === "yes") return false;
  return discovery === "-" || [peers, join, restore].every((value) => value === "-");
}

function decide([holds, joining, clusterState, peers, discovery, join, restore, force]: string[]): string {
  const flags: StartFlags = {
    clusterState,
    hasInitialPeers: peers === "yes",
    discovers: discovery === "yes",
    joinsAs: join === "-" ? undefined : join,
    restores: restore === "yes",
    force: { "-": "off", on: "on", any: "ignore-quorum" }[force],
  };
  const log = LOGS[holds] && { holds: "log", isNew: false, isJoining: joining === "yes", ...LOGS[holds] };
  const traces = { paths: ["/old/member/wal"], meant: "/old", movable: [] };
  const directory: Directory = { root: "/data", wal: "/wal", holds, traces, ...log };
  const start = decideStart(flags, directory);
  if (start instanceof StartError) return `${start.code}: ${start.message}`;
  const way = [start.kind, ...Object.keys(start).filter((key) => start[key] === true)].join(" ");
  const { kind, error } = start.force;
  return kind === "off" ? way : `${way}, force ${error === undefined ? kind : `${error.code}: ${error.message}`}`;
}

describe("control/start/decide", () => {
  it("decides beside traces of data as for an empty directory, except that it never helps to found a cluster", () => {
    for (const [, ...values] of COMBINATIONS.filter((all) => all[0] === "nothing" && isPossible(all))) {
      const [empty, traces] = ["nothing", "traces"].map((holds) => decide([holds, ...values]));
      if (/^bootstrap(?!-)/.test(empty))
        assert.match(traces, /^BadData: .*meant --data-dir=\/old; .*use another directory$/);
      else assert.equal(traces, empty.replace("bootstrap-or-join", "join"));
    }
  });

  it("decides every combination of flags and directories as the table says", () => {
    const unused = new Set(ROWS);
    for (const values of COMBINATIONS.filter(isPossible)) {
      const rows = ROWS.filter(({ patterns }) => patterns.every((pattern, i) => pattern.test(values[i])));
      for (const row of rows) unused.delete(row);
      // The table has only a part of each error's message.
      const expected = rows.map(({ start }) => start.replace(/: (.*)/, ": .*$1.*")).join(", ");
      assert.match(decide(values), new RegExp(`^${expected}$`), `${values.join(" ")}: ${decide(values)}`);
    }
    assert.deepEqual([...unused], []);
  });
});
