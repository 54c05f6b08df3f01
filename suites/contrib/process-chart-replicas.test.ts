/** Scales the chart's read replicas under writes, with TLS, auth and an audit log. */
import assert from "node:assert/strict";
import { type ChartLab, inChartLab } from "./testing/chart-lab.ts";

await inChartLab(
  { main: import.meta.filename, name: "chart-replicas", behaviour: "adds and removes read replicas" },
  run,
);

async function run(lab: ChartLab): Promise<void> {
  const { runner } = lab;
  const authority = await lab.installWithAuth("replicas=1,readReplicas=1,backup.enabled=false,audit.enabled=true");
  const [, first] = await lab.check("one replica", 1, 1);
  const [voter] = runner.find("quorate-0")!.starts;
  const asGuest = { tls: { ca: authority.ca, ...authority.issue("guest") } };
  await assert.rejects(
    lab.withClient("quorate-replica-client", (db) => db.count(), asGuest),
    { code: "PermissionDenied" },
  );

  await lab.upgrade("readReplicas=0");
  await lab.check("no replica", 1, 0);
  await lab.wait("the replica's pod is deleted", () => runner.find("quorate-replica-0") === undefined);
  await lab.upgrade("readReplicas=2");
  const again = await lab.check("replicas on an old and a new volume", 1, 2);
  assert.notEqual(again[1], first);
  await lab.helm("rollback", "quorate", "1");
  assert.deepEqual(await lab.check("a rollback to one replica", 1, 1), again.slice(0, 2));
  assert.ok(runner.find("quorate-0")!.starts[0] === voter, "the voter has not restarted");
}
