/** Loses all members' volumes beside an encrypted backup on a volume, with TLS and auth, and follows the manual. */
import assert from "node:assert/strict";
import { examplesRunBy } from "@quorate/testkit";
import { type ChartLab, IDENTITY, inChartLab, RECIPIENT } from "./testing/chart-lab.ts";

const [SAVE, RESTORE, START_ANEW] = examplesRunBy("suites/contrib/process-chart-restore.test.ts").map(
  ({ text }) => text,
);

const behaviour = "restores all members from the backup's volume, twice, and then starts anew";
await inChartLab({ main: import.meta.filename, name: "chart-restore", behaviour }, run);

async function run(lab: ChartLab): Promise<void> {
  const { plane } = lab;
  plane.helmVersion = 3;
  await plane.setSecret("identity", { "identity.txt": IDENTITY });
  const authority = await lab.installWithAuth(`backup.encryptTo={${RECIPIENT}},backup.identitySecret=identity`);
  await lab.check("installed", 3);
  const [lease] = /\b[0-9a-f]{8,}\b/.exec(await lab.exec("quorate-0", "lease", "grant", "3600"))!;
  await lab.exec("quorate-0", "put", "leased", "value", `--lease=${lease}`);
  await lab.exec("quorate-0", "user", "add", "alice", "--no-password");
  await lab.exec("quorate-0", "user", "grant-role", "alice", "root");
  const grantedMs = performance.now();
  await lab.wait("the backup has the user", async () => {
    const sinceMs = performance.now() - grantedMs;
    return (await lab.backupMetric("auth_age_seconds")) * 1_000 < sinceMs;
  });
  const countAs = (user: string, prefix: string) =>
    lab.withClient("quorate-client", (db) => db.count({ prefix }), {
      tls: { ca: authority.ca, ...authority.issue(user) },
    });
  const restore = async (size: number): Promise<void> => {
    await plane.shell(SAVE! + RESTORE!);
    await lab.check(`restored with Helm ${plane.helmVersion}`, size);
    await assert.rejects(countAs("guest", "leased"), { code: "PermissionDenied" });
    assert.match(await lab.exec("quorate-0", "lease", "timetolive", lease, "--keys"), /leased/);
  };

  assert.equal(await countAs("alice", "leased"), 1);
  await loseVolumes(lab, [0, 1, 2]);
  await restore(3);

  // One member is enough for the rest, and faster.
  plane.helmVersion = 4;
  await lab.upgrade("replicas=1");
  await lab.check("one member", 1);
  await loseVolumes(lab, [0]);
  await restore(1);

  const history = await loseVolumes(lab, [0]);
  await plane.shell(`HISTORY=${history}\n${START_ANEW}`);
  await lab.wait("the new cluster is saved", async () => (await lab.backupMetric("revision")) === 1);
  await assert.rejects(countAs("alice", "leased"), { code: "PermissionDenied" });
  const preview = ["backup", "restore", "backup", "--prefix=leased", "--dry-run", `--history=${history}`];
  assert.match(await lab.exec("quorate-backup", ...preview), /leased/);
}

/** The members come back empty, and wait. Returns the name of the backup's series, which their logs show. */
async function loseVolumes(lab: ChartLab, ordinals: readonly number[]): Promise<string> {
  await lab.stopWriting();
  await lab.backedUp();
  await lab.deletePods(ordinals, "with volumes");
  const logOf = (n: number): string => lab.runner.find(`quorate-${n}`)?.starts[0]?.output() ?? "";
  const series = (): string | undefined => /holds data.*--take-over (\w+)/.exec(ordinals.map(logOf).join())?.[1];
  await lab.wait("the members wait for the backup's data", () => {
    for (const n of ordinals) assert.doesNotMatch(logOf(n), /ready to serve/, "a member has started empty");
    return series() !== undefined;
  });
  return series()!;
}
