/** Runs the manual's values for production under writes. The test issues the certificates that the chart requests. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:https";
import { writeIn } from "@quorate/harness";
import {
  type Certificate,
  createCertificateAuthority,
  examplesRunBy,
  skipWithoutS3,
  startS3,
  tempFolder,
} from "@quorate/testkit";
import { type ChartLab, IDENTITY, inChartLab, RECIPIENT, SHORT_WAIT } from "./testing/chart-lab.ts";
import { CHART, NAMESPACE } from "./testing/containers.ts";
import { relayTo } from "./testing/relay.ts";
import { GATEWAY } from "./testing/sandbox.ts";

const DOMAIN = "corp.example";
const [example] = examplesRunBy("suites/contrib/process-chart-secure.test.ts");

const behaviour = "renews its secrets, loses its volumes, and loses no write";
await inChartLab(
  { main: import.meta.filename, name: "chart-secure", behaviour, skip: skipWithoutS3() },
  async (lab) => {
    const s3 = await startS3();
    try {
      await once(relayTo({ host: "127.0.0.1", port: s3.port }).listen(s3.port, GATEWAY).unref(), "listening");
      await lab.plane.setSecret("bucket-credentials", {
        ...s3.env,
        AWS_ENDPOINT_URL_S3: `http://${GATEWAY}:${s3.port}`,
      });
      await run(lab);
    } finally {
      await s3.stop();
    }
  },
);

async function run(lab: ChartLab): Promise<void> {
  const { plane, runner } = lab;
  const [oldCa, newCa] = [createCertificateAuthority("old"), createCertificateAuthority("new")];
  const bothCas = oldCa.ca + newCa.ca;
  const guest = { ca: bothCas, ...newCa.issue("guest") };
  const readAsGuest = (password?: string) =>
    lab.withClient(`quorate-client.${NAMESPACE}.svc.${DOMAIN}`, (db) => db.count(), {
      tls: guest,
      user: password && "root",
      password,
    });
  lab.access = { tls: { ca: bothCas, ...newCa.issue("root") } };
  runner.setDomain(DOMAIN);
  await plane.defineCustomKinds();
  await plane.setSecret("quorate-password", { password: "first\n" });
  await plane.setSecret("backup-identity", { "identity.txt": IDENTITY });
  const values = writeIn(tempFolder(), "values.yaml", example!.text.replace(/age1\w+/, RECIPIENT));
  await Promise.all([
    lab.helm("install", "quorate", CHART, SHORT_WAIT, `--values=${values}`, `--set=clusterDomain=${DOMAIN}`),
    lab
      .wait("the hook waits for its certificate", () => [...runner.pending.keys()].join().includes("quorate-auth"))
      .then(() => lab.issueCertificates(oldCa, bothCas)),
  ]);
  const founders = await lab.check("installed", 3);
  await readAsGuest("first");
  await assert.rejects(readAsGuest(), { code: "PermissionDenied" });
  const asMember = newCa.issue("member", { hosts: [`*.quorate.${NAMESPACE}.svc`], ipv4: [] });
  assert.deepEqual([await isPeer({ ...guest, ...asMember }), await isPeer(guest)], [true, false]);
  await lab.backedUp();

  const processes = () => ["0", "1", "2", "backup"].map((name) => runner.find(`quorate-${name}`)!.starts[0]!);
  const before = processes();
  await lab.issueCertificates(newCa, newCa.ca);
  await plane.setSecret("quorate-password", { password: "second: $(POD)" });
  await lab.upgrade("limits.rules[0].name=full,limits.rules[0].prefix=full/,limits.rules[0].max-keys=1");
  lab.access = { tls: { ca: newCa.ca, ...newCa.issue("root") } };
  assert.deepEqual(await lab.check("new certificates and a new password", 3), founders);
  await readAsGuest("second: $(POD)");
  await assert.rejects(readAsGuest("first"), { code: "AuthFailed" });
  await lab.withClient("quorate-client", async (db) => {
    const isRefused = (error: Error): boolean => /quota/.test(error.message);
    await lab.wait("the new quota applies", () => db.put(`full/${performance.now()}`, "").then(() => false, isRefused));
  });
  assert.ok(
    processes().every((one, i) => one === before[i]),
    "nothing has restarted",
  );
  assert.ok(
    before.some(({ output }) => output().includes('"Auth.UserChangePassword"')),
    "the audit log has it",
  );
  await assert.rejects(lab.upgrade("tls.peers=false"), /know each other by https/);

  await lab.deletePods([0], "with volumes");
  const replaced = await lab.check("a lost volume", 3);
  assert.deepEqual(
    replaced.filter((id) => founders.includes(id)),
    founders.slice(1),
  );

  // A bucket is some seconds behind. process-disaster.test.ts loses all volumes during writes.
  await lab.stopWriting();
  await lab.backedUp();
  await lab.deletePods([0, 1, 2], "with volumes");
  await lab.check("all volumes lost", 3);
  await lab.backedUp();
  await lab.upgrade("replicas=1,backup.restoreRequired=true");
  await lab.check("one member", 1);
  await readAsGuest("second: $(POD)");
  await assert.rejects(readAsGuest(), { code: "PermissionDenied" });
}

function isPeer(tls: Certificate & { readonly ca: string }): Promise<boolean> {
  return new Promise((done) => {
    const url = `https://quorate-0.quorate.${NAMESPACE}.svc:2380/version`;
    get(url, { ...tls, agent: false }, (reply) => done(reply.resume().statusCode === 200)).on("error", () =>
      done(false),
    );
  });
}
