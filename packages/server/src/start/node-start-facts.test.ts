import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { describe, it } from "node:test";
import { decideStart, formatHistoryFile } from "@quorate/control";
import { dataDir } from "@quorate/storage";
import { tempFolder } from "@quorate/testkit";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { inspectDataDir, startFlagsOf } from "./node-start-facts.ts";

const WAL = "wal/0000000000000000-0000000000000000.wal";
const BEGUN = { origin: "bootstrap", since: "2027-01-01T00:00:00.000Z" };

/** Returns what the member m1 finds in the directory `root`, if there is only this file. */
function inspect(root: string, file: string, content = ""): string {
  const top = tempFolder();
  mkdirSync(dirname(join(top, file)), { recursive: true });
  writeFileSync(join(top, file), content);
  const { directory } = inspectDataDir(dataDir(join(top, root)), "m1", { force: "off" }, false);
  const { holds, traces } = directory;
  const start = decideStart({ clusterState: "new", force: "off" }, directory);
  assert.equal(start instanceof Error, holds !== "nothing", `only ${file} decides whether the start is refused`);
  return traces?.meant === undefined ? holds : `meant ${relative(top, traces.meant)}`;
}

describe("server/start/node-start-facts", () => {
  it("finds the data that a wrong --data-dir or a slip of mv or cp has misplaced", () => {
    assert.equal(inspect("data/member", `data/member/${WAL}`), "meant data");
    assert.equal(inspect("data/member/", "data/member/snap/db"), "meant data");
    assert.equal(inspect("data", `data/${WAL}`), "traces");
    assert.equal(inspect("data/member/wal", `data/member/${WAL}`), "meant data");
    assert.equal(inspect("data/member/snap", "data/member/snap/db"), "meant data");
    assert.equal(inspect("data", `data/member/data.old-1799/${WAL}`), "traces");
    for (const child of ["member", "data", "m1", "m1.etcd", "data.old-1799"])
      assert.equal(inspect("data", `data/${child}/member/${WAL}`), `meant data/${child}`);
    assert.equal(
      inspect("data", "data/member/history.json", formatHistoryFile({ kind: "known", id: 1n, holders: [], ...BEGUN })),
      "traces",
    );
  });

  it("finds data in a child folder of any name, and forbids an empty cluster beside it", () => {
    for (const child of ["data", "default.etcd", "backup", "m2.etcd", "member/data"])
      assert.equal(inspect("volume", `volume/${child}/member/${WAL}`), `meant volume/${child}`);
    for (const folder of ["moved", "member/moved", "volume.old-1799"])
      assert.equal(inspect("volume", `volume/${folder}/${WAL}`), "traces", folder);
  });

  it("finds no trace in siblings, data that was moved aside, or a first start that was killed", () => {
    const aside = ["member.removed", "member.before-restore-1", "member.old", "restore-from.tmp/staged-1-2-3"];
    for (const folder of [
      ...aside,
      "member/member.bak",

      "../m2/member",
      "../data.old-1799/member",
      "../data.old-1799",
    ])
      assert.equal(inspect("data", `data/${folder}/${WAL}`), "nothing", folder);
    for (const file of [
      "wal/other.wal",
      "snap/notes",
      "backend/main.ts",
      "member/wal/0.tmp",
      "member/damaged-1799/db.lmdb",
      "snapshot.db",
    ])
      assert.equal(inspect("data", `data/${file}`), "nothing", file);
    for (const text of ["", formatHistoryFile({ kind: "learning" }), formatHistoryFile({ kind: "new", ...BEGUN })])
      assert.equal(inspect("data", "data/member/history.json", text), "nothing", text);
  });

  it("has initial peers only as one of several members of --initial-cluster", () => {
    const hasPeers = (...flags: string[]): boolean =>
      startFlagsOf(readConfig(["--join=a:1", "--name=a", ...flags], {}, createConfigHost("0.0.0")).config)
        .hasInitialPeers;
    const both = "--initial-cluster=a=http://a:2,b=http://b:2";
    assert.equal(hasPeers(both), true);
    for (const flags of [[], ["--initial-cluster=a=http://a:2"], [both, "--name=c"]])
      assert.equal(hasPeers(...flags), false, flags.join(" "));
  });
});
