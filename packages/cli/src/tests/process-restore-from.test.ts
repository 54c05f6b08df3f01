/** --restore-from on a single member. process-restore-from-cluster.test.ts has three. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { openBackups } from "@quorate/backup";
import { get, type LabMember, put, spawnMember } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { startMember } from "@quorate/server";
import { freePort } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";
import { backUp, logs, loseVolumes, placeCluster, read } from "../testing/node-restore-from.ts";

describe("cli/process-restore-from", () => {
  it("waits beside a damaged backup, restores an intact one, and ignores the flag once it has data", async (t) => {
    const cluster = await placeCluster(t, 1);
    const [member] = cluster.members as [LabMember];
    const mistyped = join(cluster.root, "mistyped");
    mkdirSync(mistyped);
    await cluster.boot(member, [`--restore-from=${mistyped}`, "--restore-required"]);
    await logs(member, /there is none, and --restore-required/);
    await member.kill();
    await cluster.boot(member, [`--restore-from=${mistyped}`]);
    await logs(member, /"warn".*found no backup: starting an empty cluster/);
    await member.ready();
    const startMs = Date.now();
    const { dataDir } = member.place;
    const [location, walDir] = [join(cluster.root, "backup"), join(cluster.root, "wal")];
    const flags = [`--restore-from=${location}`, "--restore-required", `--wal-dir=${walDir}`];
    const saved = await backUp(cluster, location, "a");
    await member.client.ok(KVService.put, put("a", "lost"));
    await loseVolumes([member]);
    const lostMs = Date.now();

    const files = readdirSync(location, { recursive: true, encoding: "utf8" });
    const snapshot = join(location, files.find((name) => name.endsWith(".db"))!);
    const intact = readFileSync(snapshot);
    writeFileSync(snapshot, Buffer.from(intact).fill(7, 9_000, 9_100));
    // What a first start leaves if it is killed before it has a log.
    mkdirSync(join(dataDir, "member/snap"), { recursive: true });
    await cluster.boot(member, flags);
    await logs(member, /cannot restore the backup: .*snapshot-/);
    assert.ok(!existsSync(join(dataDir, "member/backend")));
    writeFileSync(`${location}.intact`, intact);
    renameSync(`${location}.intact`, snapshot);

    const { found, revision } = await read(member, "a");
    assert.deepEqual(found, ["a=saved"]);
    const [, savedAt = ""] = /restoring the state of (\S+), which is \w+ old/.exec(member.log) ?? [];
    assert.ok(startMs <= Date.parse(savedAt) && Date.parse(savedAt) <= lostMs, savedAt);
    assert.ok(revision >= saved + 1_000_000_000, String(revision));
    await assert.rejects(member.client.ok(KVService.range, get("a", { revision: saved })), /compacted/);
    assert.deepEqual(
      readdirSync(dataDir).filter((name) => name.includes("restore")),
      [],
    );
    assert.ok(!existsSync(join(dataDir, "member/wal")));

    await member.client.ok(KVService.put, put("a", "new"));
    await member.kill();
    rmSync(location, { recursive: true });
    await cluster.boot(member, flags);
    assert.deepEqual(await read(member, "a"), { found: ["a=new"], revision: revision + 1 });
    const { out } = await new Ctl({}).run("status", `--endpoints=${member.clientUrl}`, "--command-timeout=60s");
    assert.match(out, new RegExp(`^Restored at \\S+ to the state of ${savedAt}, which was \\w+ old`, "m"));
  });

  it("starts empty only while the backup's process at a URL has no data, or is told to give it up", async (t) => {
    const cluster = await placeCluster(t, 1);
    const [member] = cluster.members as [LabMember];
    const [location, address] = [join(cluster.root, "backup"), `127.0.0.1:${await freePort()}`];
    const flags = [`--restore-from=http://${address}`];
    const runBackup = (...more: string[]) => {
      const own = [`--to=${location}`, `--endpoints=${member.clientUrl}`, `--listen-metrics=${address}`];
      const backup = spawnMember(["backup", "run", "--wait-if-refused", ...own, ...more], `${location}.log`);
      t.after(() => backup.stop("SIGKILL"));
      return backup;
    };
    await cluster.boot(member, flags);
    await logs(member, /cannot use the backup: .*ECONNREFUSED/);
    const first = runBackup();
    await member.ready();
    await cluster.wait("a snapshot is saved", () => first.output().includes("Saved a snapshot") || undefined);

    await loseVolumes([member]);
    await cluster.boot(member, flags);
    await logs(member, /holds data.*--take-over \w+/);
    const [, series] = /--take-over (\w+)/.exec(member.process.output())!;
    await first.stop("SIGTERM");
    const second = runBackup(`--take-over=${series}`);
    await member.ready();
    await cluster.wait("a new series has a snapshot", async () => {
      const [newest] = await openBackups(location);
      return (newest.history !== series && newest.snapshots.length > 0) || undefined;
    });

    // The flag has been used, so it does not give up the new data too.
    await loseVolumes([member]);
    await cluster.boot(member, flags);
    await logs(member, /holds data/);
    writeFileSync(join(location, "history-0002/backup.json"), "damaged");
    await logs(member, /backup.json is damaged/);
    await second.stop("SIGTERM");
  });

  it("is refused in an embedded member", async () => {
    await assert.rejects(startMember({ flags: { "restore-from": "backup" } }), /works only in the quorate command/);
  });
});
