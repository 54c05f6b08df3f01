/**
 * What a real kube-apiserver has stored is read in Chromium through `quorate ui`, from a member that accepts only the
 * client certificates that kubeadm has made. The names of the decoded fields are compared with the API's own.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, it, type TestContext } from "node:test";
import { type BrowserLab, describeInBrowser, openUi } from "@quorate/dashboard/testing";
import { ETCD_RELEASES, LabMember, newPlace, SERVER_MAIN, startUi } from "@quorate/harness";
import { notInstalled, tempFolder, waitUntil } from "@quorate/testkit";
import { findKubeApiserver, KubeApiserver } from "./kube-apiserver.ts";

type Json = { readonly [name: string]: unknown };

const NAME = "suites/clients/applications/process-kubernetes-ui";
const WITHIN_MS = 120_000;
const CORE = "/api/v1/namespaces/default";
const APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
const HIDDEN = /s3cr3t|czNjcjN0/;

const container = {
  name: "nginx",
  image: "nginx:1.27",
  command: ["nginx"],
  args: ["-g", "daemon off;"],
  workingDir: "/srv",
  ports: [{ name: "http", containerPort: 80, hostPort: 8080, hostIP: "10.1.0.1" }],
  env: [{ name: "MODE", value: "fast" }],
  resources: { limits: { memory: "64Mi" } },
  stdin: true,
};
const POD = {
  metadata: {
    name: "web",
    labels: { app: "web" },
    finalizers: ["example.com/keep"],
    ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-1", uid: "1234", controller: true }],
  },
  spec: {
    containers: [container],
    initContainers: [{ name: "init", image: "busybox", tty: true }],
    nodeSelector: { disk: "ssd" },
    nodeName: "node-1",
    hostname: "web",
    subdomain: "shop",
    hostPID: true,
    automountServiceAccountToken: true,
    priorityClassName: "system-node-critical",
  },
};
const POD_STATUS = {
  phase: "Running",
  conditions: [
    { type: "Ready", status: "False", reason: "Slow", message: "wait", lastTransitionTime: "2026-01-02T03:04:05Z" },
  ],
  message: "started",
  reason: "Test",
  hostIP: "10.1.0.1",
  podIP: "10.2.0.7",
  startTime: "2026-01-02T03:04:00Z",
  qosClass: "Burstable",
};
const LEASE = {
  metadata: { name: "scheduler" },
  spec: {
    holderIdentity: "node-1",
    leaseDurationSeconds: 15,
    acquireTime: "2026-01-02T03:04:05.000001Z",
    renewTime: "2026-01-02T03:04:06.123456Z",
    leaseTransitions: 2,
  },
};
const CONFIG_MAP = { metadata: { name: "coredns" }, data: { Corefile: ".:53 {\n    errors\n}\n" }, immutable: true };
const anyObject = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
const DEFINITION = {
  metadata: { name: "widgets.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [{ name: "v1", served: true, storage: true, schema: anyObject }],
  },
};
const WIDGET = {
  apiVersion: "example.com/v1",
  kind: "Widget",
  metadata: { name: "gear" },
  spec: { teeth: 12, ratio: 1.5, colours: ["red", "<b>blue</b>"] },
};

/** As `kubectl apply` sends it. */
function secretWith(password: string): Json {
  const data = { password: btoa(password), user: btoa("admin") };
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "db" }, data };
  return { ...secret, metadata: { name: "db", annotations: { [APPLIED]: `${JSON.stringify(secret)}\n` } } };
}

const STORES = [
  { name: "Quorate", program: [process.execPath, SERVER_MAIN], skip: false, customFormat: "JSON" },
  { ...ETCD_RELEASES[0]!, name: "etcd", customFormat: "CBOR" },
];

const apiserver = findKubeApiserver();
const kubeadm = join(dirname(apiserver ?? ""), "kubeadm");
if (apiserver === undefined || !existsSync(kubeadm)) {
  const skip = notInstalled("kube-apiserver with kubeadm beside it", "conda");
  describe(NAME, () => void it("all tests", { skip }));
} else
  describeInBrowser(NAME, { size: 1 }, (lab) => {
    for (const store of STORES)
      it(`reads the objects in ${store.name}, custom ones as ${store.customFormat}`, {
        skip: store.skip,
      }, async (t) => {
        const root = tempFolder();
        makeCertificates(root);
        const clientUrl = await startMember(t, root, store.program);
        const flags = [...storageFlags(root), `--feature-gates=CBORServingAndStorage=${store.customFormat === "CBOR"}`];
        const server = await KubeApiserver.start(apiserver, { root, members: [{ clientUrl }] }, flags);
        t.after(() => server.kill());
        const objects = await createObjects(server);
        await server.kill();

        const anonymous = [`--endpoints=${clientUrl}`, `--cacert=${root}/etcd/ca.crt`];
        await assert.rejects(startUi(anonymous), /exited with 3.*cannot connect/s);
        const pair = `${root}/etcd/healthcheck-client`;
        const connection = [...anonymous, `--cert=${pair}.crt`, `--key=${pair}.key`];
        for (const [key, object] of objects) {
          const get = [SERVER_MAIN, "get", "--decode", "--show-secrets", "--json", key, ...connection];
          assertNamed(JSON.parse(execFileSync(process.execPath, get, { encoding: "utf8" })).decoded, object, key);
        }
        await readInBrowser(t, lab, connection, store.customFormat);
      });
  });

/** With a version and a socket in its configuration, kubeadm looks for neither. */
function makeCertificates(root: string): void {
  const run = (...words: string[]): string => execFileSync(kubeadm, words, { encoding: "utf8" });
  const apiVersion = "kubeadm.k8s.io/v1beta4";
  const node = {
    localAPIEndpoint: { advertiseAddress: "192.0.2.1" },
    nodeRegistration: { name: "node-1", criSocket: `unix://${root}/none` },
  };
  const cluster = { certificatesDir: root, kubernetesVersion: /v[\d.]+/.exec(run("version", "-o", "short"))?.[0] };
  const documents = [
    { apiVersion, kind: "InitConfiguration", ...node },
    { apiVersion, kind: "ClusterConfiguration", ...cluster },
  ];
  writeFileSync(join(root, "kubeadm.yaml"), documents.map((one) => JSON.stringify(one)).join("\n---\n"));
  for (const name of ["etcd-ca", "etcd-server", "etcd-healthcheck-client", "apiserver-etcd-client"])
    run("init", "phase", "certs", name, `--config=${root}/kubeadm.yaml`);
}

/** Resolves to its client URL. */
async function startMember(t: TestContext, root: string, program: readonly string[]): Promise<string> {
  const member = new LabMember(await newPlace(root, "node-1"), "spawned", program);
  t.after(() => member.dispose());
  const url = `https://127.0.0.1:${member.place.clientPort}`;
  await member.start([
    `--initial-cluster=node-1=${member.peerUrl}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--cert-file=${root}/etcd/server.crt`,
    `--key-file=${root}/etcd/server.key`,
    `--trusted-ca-file=${root}/etcd/ca.crt`,
    "--client-cert-auth=true",
  ]);
  return url;
}

/** Service accounts are encrypted. */
function storageFlags(root: string): string[] {
  const providers = [{ aescbc: { keys: [{ name: "key1", secret: randomBytes(32).toString("base64") }] } }];
  const resources = [{ resources: ["serviceaccounts"], providers }];
  const encryption = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration", resources };
  writeFileSync(join(root, "encryption.json"), JSON.stringify(encryption));
  return [
    `--encryption-provider-config=${root}/encryption.json`,
    `--etcd-cafile=${root}/etcd/ca.crt`,
    `--etcd-certfile=${root}/apiserver-etcd-client.crt`,
    `--etcd-keyfile=${root}/apiserver-etcd-client.key`,
  ];
}

/** Resolves to the objects as the API shows them, by their keys. */
async function createObjects(server: KubeApiserver): Promise<Map<string, Json>> {
  const send = async (method: string, path: string, body: object): Promise<Json> => {
    const response = await server.open(method, path, body);
    const answer = await text(response);
    assert.ok(response.statusCode === 200 || response.statusCode === 201, answer);
    return JSON.parse(answer);
  };
  const exists = (path: string): Promise<true> =>
    waitUntil(`${path} exists`, WITHIN_MS, async () => (await server.statusOf("GET", path)) === 200 || undefined);
  await exists(CORE);
  await send("POST", `${CORE}/serviceaccounts`, { metadata: { name: "default" } });
  await send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION);
  const widgets = "/apis/example.com/v1/namespaces/default/widgets";
  await exists(widgets);
  const pod = await send("POST", `${CORE}/pods`, POD);
  await send("POST", `${CORE}/secrets`, secretWith("s3cr3t-one"));
  const secret = await send("PUT", `${CORE}/secrets/db`, secretWith("s3cr3t-two"));
  const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
  return new Map([
    ["/registry/pods/default/web", await send("PUT", `${CORE}/pods/web/status`, { ...pod, status: POD_STATUS })],
    ["/registry/secrets/default/db", { ...secret, data: { password: "s3cr3t-two", user: "admin" } }],
    ["/registry/leases/default/scheduler", await send("POST", leases, LEASE)],
    ["/registry/configmaps/default/coredns", await send("POST", `${CORE}/configmaps`, CONFIG_MAP)],
    ["/registry/example.com/widgets/default/gear", await send("POST", widgets, WIDGET)],
  ]);
}

/** Each field that was decoded by name has that name and value in the API, which leaves out what is zero. */
function assertNamed(decoded: unknown, object: unknown, path: string): void {
  if (typeof decoded !== "object" || decoded === null)
    return assert.equal(decoded, object ?? (decoded === 0 ? 0 : false), path);
  for (const [name, field] of Object.entries(decoded)) {
    const hasNoSchema = (!Array.isArray(decoded) && /^\d+$/.test(name)) || /^(fieldsV1|limits|requests)$/.test(name);
    if (hasNoSchema) assert.ok(/^\d/.test(name) || name in (object as Json), `${path} has ${name}`);
    else assertNamed(field, (object as Json | undefined)?.[name], `${path}.${name}`);
  }
}

async function readInBrowser(t: TestContext, lab: BrowserLab, flags: string[], customFormat: string): Promise<void> {
  const page = await openUi(t, lab, "#/keys", flags);
  const value = page.getByRole("region", { name: "Value" });
  const shows = async (key: string, label: string, ...patterns: RegExp[]): Promise<void> => {
    await page.goto(`${page.url().split("#")[0]}#/keys?key=/registry/${key}`);
    await page.getByText(label, { exact: true }).waitFor();
    for (const pattern of patterns) assert.match((await value.textContent())!, pattern);
  };
  await shows("pods/default/web", "Kubernetes Pod (v1), protobuf", /^ {2}name: web$/m, /image: nginx:1.27/);
  await lab.check(page, `kubernetes-pod-${customFormat}`);
  const lease = "Kubernetes Lease (coordination.k8s.io/v1), protobuf";
  await shows("leases/default/scheduler", lease, /holderIdentity: node-1/, /renewTime: 2026-01-02T03:04:06.123456Z/);
  const widget = `Kubernetes Widget (example.com/v1), ${customFormat}`;
  await shows("example.com/widgets/default/gear", widget, /teeth: 12/, /ratio: 1.5/, /- "<b>blue<\/b>"/);
  await shows("serviceaccounts/default/default", "Encrypted by Kubernetes: aescbc, key key1");
  await shows("secrets/default/db", "Kubernetes Secret (v1), protobuf", /password: \(hidden\)/);
  assert.doesNotMatch(await page.content(), HIDDEN);
  await page.getByRole("button", { name: "Show the secret" }).click();
  await value.getByText("s3cr3t-two").waitFor();
  await page.getByRole("link", { name: "Versions" }).click();
  await page.getByText("(hidden, changed)").first().waitFor();
  assert.doesNotMatch(await page.content(), HIDDEN);
  // Before its member stops.
  await page.close();
}
