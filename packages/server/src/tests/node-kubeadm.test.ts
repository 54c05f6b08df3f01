/**
 * A member as kubeadm runs it, from its static pod: flags, certificates of the kinds that it makes, the kubelet's
 * probes, and the steps of `kubeadm join` for a second control plane. The flags have one set of names up to Kubernetes
 * 1.33 and another one since; the probes changed too.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { get, LabClient, put } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  newMemberAddRequest,
  newMemberListRequest,
  newMemberPromoteRequest,
} from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { createCertificateAuthority, freePort, request, tempFolder, waitUntil } from "@quorate/testkit";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { startServer } from "../node-start-server.ts";

const HOST = "127.0.0.1";
const WITHIN_MS = 120_000;

const GENERATIONS = {
  "up to Kubernetes 1.33": {
    flags: ["--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s"],
    probes: ["/health?exclude=NOSPACE&serializable=true", "/health?serializable=false"],
  },
  "since Kubernetes 1.34": {
    flags: ["--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s"],
    probes: ["/livez", "/readyz"],
  },
};

describe("server/node-kubeadm", () => {
  const authority = createCertificateAuthority("etcd-ca");
  const root = tempFolder();
  before(() => {
    writeFileSync(join(root, "ca.crt"), authority.ca);
    for (const name of ["server", "peer"]) {
      const { cert, key } = authority.issue("node", { hosts: ["localhost", "node"], ipv4: [HOST] });
      writeFileSync(join(root, `${name}.crt`), cert);
      writeFileSync(join(root, `${name}.key`), key);
    }
  });

  /** The ports of kubeadm's node are fixed; here each has its own. */
  const place = async (name) => {
    const [local, client, peer, metrics] = [await freePort(), await freePort(), await freePort(), await freePort()];
    return { name, local, client, metrics, peerUrl: `https://${HOST}:${peer}` };
  };

  const start = async (t, { name, local, client, metrics, peerUrl }, cluster, more) => {
    const flags = [
      `--name=${name}`,
      ...more,
      `--listen-client-urls=https://${HOST}:${local},https://${HOST}:${client}`,
      `--advertise-client-urls=https://${HOST}:${client}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--data-dir=${tempFolder()}`,
      `--cert-file=${root}/server.crt`,
      `--key-file=${root}/server.key`,
      `--trusted-ca-file=${root}/ca.crt`,
      "--client-cert-auth=true",
      `--peer-cert-file=${root}/peer.crt`,
      `--peer-key-file=${root}/peer.key`,
      `--peer-trusted-ca-file=${root}/ca.crt`,
      "--peer-client-cert-auth=true",
      "--snapshot-count=10000",
      `--listen-metrics-urls=http://${HOST}:${metrics}`,
      `--initial-cluster=${cluster.map((member) => `${member.name}=${member.peerUrl}`).join(",")}`,
    ];
    const reading = readConfig(flags, {}, createConfigHost("0.0.0"));
    assert.equal(reading.kind, "run", JSON.stringify(reading));
    const lines = [];
    const logger = createLogger(reading.config.log, { sink: { write: (line) => lines.push(line) }, wallMs: Date.now });
    const server = await startServer(reading.config, { logger });
    t.after(() => {
      server.stop();
      return server.ended;
    });
    return reading.warnings.filter(({ level }) => level === "warn").map(({ line }) => line);
  };

  const connect = (t, port, pair) => {
    const client = new LabClient(port, { tls: { ca: authority.ca, ...pair } });
    t.after(() => client.close());
    return (method, message) => client.call(method, message);
  };

  for (const [generation, { flags, probes }] of Object.entries(GENERATIONS)) {
    it(`runs and grows as with kubeadm ${generation}`, async (t) => {
      const [one, two] = [await place("node-1"), await place("node-2")];
      const probe = async ({ metrics }) => {
        for (const path of probes)
          await waitUntil(`${path} is well`, WITHIN_MS, async () => {
            const reply = await request(metrics, "GET", path).catch(() => undefined);
            return reply?.status === 200 || undefined;
          });
      };

      assert.deepEqual(await start(t, one, [one], flags), []);
      await probe(one);
      const healthcheck = authority.issue("kube-etcd-healthcheck-client", undefined, { usage: "client" });
      const call = connect(t, one.client, healthcheck);
      assert.equal((await call(KVService.put, put("/registry/health", "x"))).status.code, 0);
      const local = connect(t, one.local, healthcheck);
      assert.equal((await local(KVService.range, get("/registry/health"))).response.kvs.length, 1);
      assert.equal((await connect(t, one.client, {})(KVService.range, get("a"))).status.code, 14);

      const added = await call(
        ClusterService.memberAdd,
        newMemberAddRequest({ peerURLs: [two.peerUrl], isLearner: true }),
      );
      assert.equal(added.status.message, "");
      await start(t, two, [two, one], [...flags, "--initial-cluster-state=existing"]);
      const promotion = newMemberPromoteRequest({ ID: added.response.member.ID });
      await waitUntil("node-2 has caught up", WITHIN_MS, async () => {
        const { status } = await call(ClusterService.memberPromote, promotion);
        return status.code === 0 || undefined;
      });
      await probe(two);
      const joined = connect(t, two.client, healthcheck);
      // A member serves before the others know its name.
      const members = await waitUntil("both have a name", WITHIN_MS, async () => {
        const { response } = await joined(ClusterService.memberList, newMemberListRequest());
        const listed = response.members.map(({ name, isLearner }) => [name, isLearner]);
        return listed.every(([name]) => name !== "") ? listed : undefined;
      });
      assert.deepEqual(members.sort(), [
        ["node-1", false],
        ["node-2", false],
      ]);
    });
  }
});
