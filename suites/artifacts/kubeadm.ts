/**
 * Runs the static pod that kubeadm writes, under one kube-apiserver: in turn with etcd 3.6 and from our image, on the
 * same directory. Each turn must find the objects of all earlier ones.
 */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { LabClient, put } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { etcdRelease, examplesRunBy, findProgram, notInstalled, tempFolder, waitUntil } from "@quorate/testkit";
import { parse } from "yaml";
import { findKubeApiserver, KubeApiserver } from "../clients/applications/kube-apiserver.ts";
import { Container, type Image, runIn } from "./container.ts";
import { run, step, WITHIN_MS } from "./steps.ts";

/** kubeadm refuses a loopback address for a node. This one exists only in the test's network namespace. */
export const NODE_ADDRESS = "192.0.2.1";
const PKI = "etc/kubernetes/pki";
const OBJECTS = "/api/v1/namespaces";
const GIGABYTE = 1e9;

type Probe = { readonly httpGet: { readonly path: string; readonly port: number | string } };
type PodContainer = Readonly<Record<"startupProbe" | "livenessProbe" | "readinessProbe", Probe>> & {
  readonly command: readonly string[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly { readonly mountPath: string }[];
};
/** `root` stands for the root directory of the control plane node. */
type Pod = { readonly root: string; readonly image: Image; readonly container: PodContainer };
type Program = "etcd" | "Quorate";

export async function tryStaticPod(image: Image, isQuick: boolean): Promise<void> {
  const root = tempFolder();
  const pod = { root, image, container: await initNode(root) };
  let member = await startPod(pod, "etcd");
  const server = await startApiserver(root);
  const names: string[] = [];
  await checkAndAddObject(server, names);
  const switchTo = (program: Program, signal: NodeJS.Signals, needsExport = false): Promise<void> =>
    step(`kubeadm: ${signal}, ${needsExport ? "export, " : ""}start ${program}`, async () => {
      const before = await hashOf(root, 0);
      await member.stop(signal);
      if (needsExport) await exportForEtcd(pod);
      member = await startPod(pod, program);
      assert.deepEqual(await hashOf(root, before.revision), before);
      await checkAndAddObject(server, names);
    });
  const roundTrips = async (isLarge: boolean): Promise<void> => {
    await switchTo("Quorate", "SIGTERM");
    await switchTo("etcd", "SIGTERM", isLarge);
    await switchTo("Quorate", "SIGKILL");
    await switchTo("etcd", "SIGKILL", true);
  };
  await roundTrips(false);
  if (!isQuick) {
    await step("kubeadm: write 1 GB to etcd", () => writeGigabyte(root));
    await roundTrips(true);
  }
  await server.kill();
  await member.stop("SIGKILL");
}

/** Has kubeadm write the certificates and the manifest. With a version and a socket given, it looks for neither. */
async function initNode(root: string): Promise<PodContainer> {
  const kubeadm = findProgram("kubeadm") ?? assert.fail(notInstalled("kubeadm", "conda"));
  const kubernetesVersion = /v[\d.]+/.exec(await run(kubeadm, ["version", "-o", "short"]))?.[0];
  const config = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${NODE_ADDRESS} }
nodeRegistration: { name: node-1, criSocket: "unix:///none" }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: ${kubernetesVersion}
`;
  writeFileSync(join(root, "kubeadm.yaml"), config);
  mkdirSync(join(root, "var/lib"), { recursive: true });
  const certificates = ["etcd-ca", "etcd-server", "etcd-peer", "apiserver-etcd-client"].map((name) => ["certs", name]);
  for (const phase of [...certificates, ["etcd", "local"]])
    await run(kubeadm, ["init", "phase", ...phase, `--rootfs=${root}`, "--config=/kubeadm.yaml"]);
  return parse(readFileSync(join(root, "etc/kubernetes/manifests/etcd.yaml"), "utf8")).spec.containers[0];
}

/** Waits for the pod's probes. For etcd, the real programs are mounted over the image's. */
async function startPod({ root, image, container }: Pod, program: Program): Promise<Container> {
  const volumes = Object.fromEntries(container.volumeMounts.map(({ mountPath }) => [mountPath, join(root, mountPath)]));
  if (program === "etcd") volumes["/usr/local/bin"] = dirname(etcdRelease("3.6").program[0]);
  const member = new Container(image, { args: container.command, volumes });
  for (const { httpGet } of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    const named = container.ports?.find(({ name }) => name === httpGet.port);
    await member.passes(named?.containerPort ?? Number(httpGet.port), httpGet.path);
  }
  return member;
}

function startApiserver(root: string): Promise<KubeApiserver> {
  const binary = findKubeApiserver() ?? assert.fail(notInstalled("kube-apiserver", "conda"));
  return KubeApiserver.start(binary, { root, members: [{ clientUrl: "https://127.0.0.1:2379" }] }, [
    `--etcd-cafile=${root}/${PKI}/etcd/ca.crt`,
    `--etcd-certfile=${root}/${PKI}/apiserver-etcd-client.crt`,
    `--etcd-keyfile=${root}/${PKI}/apiserver-etcd-client.key`,
    // A compaction would change the hashes that are compared.
    "--etcd-compaction-interval=0",
  ]);
}

async function checkAndAddObject(server: KubeApiserver, names: string[]): Promise<void> {
  const name = `turn-${names.length}`;
  const statusOf = (one: string): Promise<number | undefined> => server.statusOf("GET", `${OBJECTS}/${one}`);
  await waitUntil("kube-apiserver has reconnected", WITHIN_MS, async () => (await statusOf(name)) === 404 || undefined);
  for (const earlier of names) assert.equal(await statusOf(earlier), 200, earlier);
  assert.equal(await server.statusOf("POST", OBJECTS, { metadata: { name } }), 201);
  names.push(name);
}

/** Runs the commands of docs/guides/migrate.md. */
async function exportForEtcd({ root, image }: Pod): Promise<void> {
  const { text } = examplesRunBy("suites/artifacts/kubeadm.ts")[0]!;
  const [, outside, inside, command, moves] = /--volume (\S+):(\S+) \S+ (.*?)\n(.*)/s.exec(text)!;
  await runIn(image, { args: command!.split(" "), volumes: { [inside!]: join(root, outside!) } });
  await run("sh", ["-ec", `${moves!.replaceAll(" /", " ./")}rm -r ./var/lib/etcd.quorate`], { cwd: root });
}

function connect(root: string): LabClient {
  const read = (name: string): string => readFileSync(join(root, PKI, name), "utf8");
  const tls = {
    ca: read("etcd/ca.crt"),
    cert: read("apiserver-etcd-client.crt"),
    key: read("apiserver-etcd-client.key"),
  };
  return new LabClient(2379, { tls });
}

/** Returns the hash of all keys up to a revision, or up to the latest for 0. */
async function hashOf(root: string, revision: number): Promise<{ readonly hash: number; readonly revision: number }> {
  const client = connect(root);
  const { hash, hashRevision } = await client.ok(MaintenanceService.hashKV, { revision });
  client.close();
  return { hash, revision: hashRevision };
}

async function writeGigabyte(root: string): Promise<void> {
  const client = connect(root);
  const value = "v".repeat(100_000);
  const write = (key: number) => client.ok(KVService.put, put(`/ballast/${key}`, value));
  for (let key = 0; key < GIGABYTE / value.length;) await Promise.all(Array.from({ length: 20 }, () => write(key++)));
  client.close();
  assert.ok(statSync(join(root, "var/lib/etcd/member/snap/db")).size > 0.9 * GIGABYTE);
}
