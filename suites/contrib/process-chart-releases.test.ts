/** Upgrades and rolls back releases with Helm 3 and 4. An API server without controllers runs no pod. */
import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { findInstalled, notInstalled } from "@quorate/testkit";
import { CHART } from "./testing/containers.ts";
import { ControlPlane, pathOf, skipWithoutKubernetes } from "./testing/control-plane.ts";

const DEPLOY = "helm upgrade --install quorate contrib/chart";

describe("suites/contrib/chart-releases", { skip: skipWithoutKubernetes() }, () => {
  let plane: ControlPlane;
  const field = (object: string, path: string) => plane.shell(`kubectl get ${object} --output 'jsonpath={${path}}'`);
  const createClaims = async (): Promise<void> => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    for (const n of [0, 1, 2])
      await plane.send("POST", pathOf("PersistentVolumeClaim"), { metadata: { name: `data-quorate-${n}` }, spec });
  };

  before(async () => {
    plane = await ControlPlane.start();
    const metadata = { name: "usual", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } };
    await plane.send("POST", "/apis/storage.k8s.io/v1/storageclasses", { metadata, provisioner: "none" });
  });
  after(() => plane.stop());
  afterEach(async () => {
    plane.helmVersion = 4;
    await plane.shell("helm uninstall quorate; kubectl delete configmap,job,pvc --all --wait=false");
    for (const { metadata } of await plane.list<{ metadata: { name: string } }>("PersistentVolumeClaim")) {
      const path = `${pathOf("PersistentVolumeClaim")}/${metadata.name}`;
      await plane.send("PATCH", path, { metadata: { finalizers: null } }, "application/merge-patch+json");
    }
  });

  for (const version of [3, 4] as const) {
    for (const [from, to] of [
      ["backup.enabled=true", "backup.url=s3://a/b"],
      ["backup.storage.size=200Gi,backup.storage.className=slow", "backup.enabled=false"],
    ]) {
      it(`Helm ${version} returns to the backup's claim after ${to}`, async () => {
        plane.helmVersion = version;
        await plane.shell(`${DEPLOY} --set ${from}`);
        const uid = await field("pvc/quorate-backup", ".metadata.uid");
        await plane.shell(`${DEPLOY} --set ${to}; helm rollback quorate 1 --no-hooks`);
        // No pod becomes ready, so the rollback times out as well, but only after it has restored the objects.
        await assert.rejects(plane.shell(`${DEPLOY} --set ${to} --atomic --timeout 1s --no-hooks`), /deadline/);
        assert.equal(await field("deployment/quorate-backup", "..claimName"), "quorate-backup");
        assert.equal(await field("pvc/quorate-backup", ".metadata.uid"), uid);
      });
    }
  }

  for (const [set, fewer, change] of [
    ["quorate", "replicas=1", "for n in 2 3; do kubectl scale statefulset quorate --replicas $n; done"],
    ["quorate-replica", "readReplicas=1", "kubectl scale statefulset quorate-replica --replicas 3"],
    ["quorate", "replicas=1", "kubectl set image statefulset/quorate quorate=other"],
  ]) {
    it(`Helm 4 refuses ${fewer} before its Job, and names the flags that help, after: ${change}`, async () => {
      await createClaims();
      await plane.shell(`${DEPLOY} --set readReplicas=2; ${change}`);
      const upgrade = `${DEPLOY} --reuse-values --set ${fewer} --timeout 1s`;
      const refusal = await plane.shell(upgrade).catch(String);
      assert.equal(await field("jobs", "..metadata.name"), "");
      await plane.shell(`${upgrade} --no-hooks ${/`(--force-conflicts.*)`/.exec(refusal)![1]}`);
      assert.equal(await field(`statefulset/${set}`, ".spec.replicas"), "1");
    });
  }

  for (const [version, change] of [
    [3, "scale --replicas 2"],
    [4, "rollout restart"],
  ] as const) {
    it(`Helm ${version} needs no flag for fewer members after kubectl ${change}`, async () => {
      plane.helmVersion = version;
      await createClaims();
      await plane.shell(`${DEPLOY}; kubectl ${change} statefulset/quorate; ${DEPLOY} --set replicas=1 --no-hooks`);
    });
  }

  it("refuses a restore beside members' volumes, and a recovery of a running cluster", async () => {
    await createClaims();
    await plane.shell(DEPLOY);
    await assert.rejects(plane.shell(`${DEPLOY} --set recovery=restore,replicas=1`), /delete the claims/);
    await assert.rejects(plane.shell(`${DEPLOY} --set recovery=force-new-cluster`), /uninstall first/);
  });

  for (const [release, commit] of Object.entries({ "0.6.0": "1466ccf", "0.7.0": "bb4a519" })) {
    const chart = findInstalled(`quorate-${commit}/contrib/chart`);
    const skip = chart === undefined && notInstalled(`release ${release}`, "releases");
    it(`upgrades the chart of ${release} with --reuse-values, which hides the new defaults`, { skip }, async () => {
      await plane.shell(`helm install quorate '${chart}'; ${DEPLOY} --reuse-values`);
      const container = ".spec.template.spec.containers[0]";
      assert.equal(await field("statefulset/quorate", `${container}.readinessProbe.initialDelaySeconds`), "30");
      assert.match(await field("statefulset/quorate", `${container}.env[*].value`), /http:\/\/quorate-backup\./);
    });
  }

  it("is not misled by a failed rollback or upgrade", async () => {
    const helm = async (...args: string[]): Promise<void> => {
      const { exitCode, stderr } = await plane.helm([...args, "--no-hooks"]);
      assert.equal(exitCode, 0, stderr);
    };
    const deploy = (settings: string) =>
      helm("upgrade", "--install", "quorate", CHART, `--set=backup.enabled=false,storage.size=1.5Gi,${settings}`);
    await deploy("storage.size=1Gi");
    await createClaims();
    await plane.send("DELETE", `${pathOf("StatefulSet", "apps/v1")}/quorate`);
    await deploy("replicas=3");
    await assert.rejects(helm("rollback", "quorate", "1"), /Forbidden/);
    await assert.rejects(deploy("storage.size=1Gi"), /storage has size 1536Mi/);
    await deploy("replicas=3");

    const [invalid, auth] = [
      "podLabels.a=-",
      "tls.enabled=true,tls.peers=false,auth.enabled=true,auth.passwordSecret=a",
    ];
    await assert.rejects(deploy(`${invalid},${auth}`), /is invalid/);
    await assert.rejects(deploy(`${invalid},replicas=5`), /is invalid/);
    await helm("uninstall", "quorate");
    await assert.rejects(deploy("replicas=1"), /belong to 3 members/);
    await deploy(auth);
    await assert.rejects(deploy("replicas=3"), /before you turn off TLS/);
  });
});
