import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { textsOf } from "@quorate/flags";
import { type RestoreRequest, readSnapshotCommand } from "./command.ts";

function requestOf(...argv: string[]): RestoreRequest {
  const command = readSnapshotCommand(["restore", ...argv]);
  assert.ok(command.kind === "restore", JSON.stringify(command));
  return command.request;
}

function refusalOf(...argv: string[]): string {
  const command = readSnapshotCommand(argv);
  assert.ok(command.kind === "refuse", command.kind);
  return `${command.exitCode ?? 1} ${command.problem.split("\n")[0]}`;
}

describe("cli/snapshot/command", () => {
  it("restores with etcd's defaults", () => {
    const { cluster, ...rest } = requestOf("backup.db");
    assert.deepEqual(rest, {
      file: "backup.db",
      dataDir: "default.etcd",
      walDir: undefined,
      skipHashCheck: false,
      bumpRevision: 0,
      keepsRevisions: false,
    });
    assert.deepEqual([cluster.name, cluster.initialClusterToken], ["default", "etcd-cluster"]);
    assert.deepEqual(textsOf(cluster.initialAdvertisePeerUrls), ["http://localhost:2380"]);
    assert.deepEqual(textsOf(cluster.initialCluster.get("default") ?? []), ["http://localhost:2380"]);
  });

  it("accepts flags in every form, before and after the file", () => {
    const request = requestOf(
      ...["--name", "m1", "--initial-cluster=m1=http://a:1,m2=http://b:1", "backup.db", "--skip-hash-check"],
      ...["--wal-dir", "w", "--bump-revision=1000", "--mark-compacted=true", "--initial-memory-map-size", "5"],
    );
    assert.deepEqual([request.file, request.dataDir, request.walDir], ["backup.db", "m1.etcd", "w"]);
    assert.deepEqual([request.skipHashCheck, request.bumpRevision], [true, 1000]);
    assert.deepEqual([...request.cluster.initialCluster.keys()], ["m1", "m2"]);
    assert.equal(requestOf("--data-dir", "d", "--", "--odd").file, "--odd");
    for (const form of [["-w", "json"], ["-wjson"], ["-w=json"], ["--write-out=json"]]) {
      assert.deepEqual(readSnapshotCommand(["status", ...form, "f"]), { kind: "status", file: "f", format: "json" });
    }
  });

  it("refuses with etcdutl's messages and exit codes", () => {
    assert.equal(refusalOf("restore"), "128 snapshot restore requires exactly one argument");
    assert.equal(refusalOf("status", "a", "b"), "128 snapshot status requires exactly one argument");
    assert.equal(refusalOf("status", "a", "-w", "protobuf"), "4 protobuf not supported as output format");
    assert.equal(refusalOf("status", "a", "-w", "x"), "4 unsupported output format");
    assert.equal(refusalOf("restore", "a", "--nope"), "1 unknown flag: --nope");
    assert.equal(refusalOf("restore", "a", "--name"), "1 flag needs an argument: --name");
    assert.match(
      refusalOf("restore", "a", "--bump-revision", "x"),
      /^1 invalid argument "x" for "--bump-revision" flag/,
    );
    assert.match(refusalOf("restore", "a", "--bump-revision=5", "--mark-compacted", "--keep-revisions"), /only one of/);
    for (const alone of [["--bump-revision", "5"], ["--mark-compacted"]]) {
      assert.match(refusalOf("restore", "a", ...alone), /^128 --mark-compacted required/);
    }
    assert.match(refusalOf("restore", "a", "--initial-cluster", "m=ftp://a:1"), /^1 URL scheme must be http/);
    assert.equal(refusalOf("load"), '1 unknown command "load" for "quorate snapshot"');
  });

  it("prints help", () => {
    for (const argv of [[], ["--help"], ["-h"], ["restore", "--help"], ["status", "-h"]]) {
      const command = readSnapshotCommand(argv);
      assert.ok(command.kind === "print", JSON.stringify(argv));
      assert.match(command.text, /quorate snapshot/);
    }
  });
});
