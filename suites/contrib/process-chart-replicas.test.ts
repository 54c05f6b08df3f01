/** Scales the chart's read replicas under writes, with TLS, auth and an audit log. */
import assert from "node:assert/strict";
import { createCertificateAuthority } from "@quorate/testkit";
import { type ChartLab, inChartLab } from "./testing/chart-lab.ts";
import { CHART } from "./testing/containers.ts";

const SETTINGS = [
  "replicas=1,readReplicas=1,backup.enabled=false,audit.enabled=true",
  "tls.enabled=true,tls.certManager.enabled=true,auth.enabled=true,auth.passwordSecret=password",
];

await inChartLab(
  { main: import.meta.filename, name: "chart-replicas", behaviour: "adds and removes read replicas" },
  run,
);

async function run(lab: ChartLab): Promise<void> {
  const { plane, runner } = lab;
  const authority = createCertificateAuthority("ca");
  lab.access = { tls: { ca: authority.ca, ...authority.issue("root") } };
  await plane.defineCustomKinds();
  await plane.setSecret("password", { password: "secret" });
  const installed = lab.helm("install", "quorate", CHART, `--set=${SETTINGS.join()}`);
  const isHookPending = (): boolean => [...runner.pending.keys()].join().includes("quorate-auth");
  await Promise.race([installed, lab.wait("the hook waits for its certificate", isHookPending)]);
  await lab.issueCertificates(authority, authority.ca);
  await installed;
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
