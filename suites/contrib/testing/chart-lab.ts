/** Runs the release `quorate` under a writer, and checks that every member has each acknowledged write. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as after } from "node:timers/promises";
import { type Client, type ConnectOptions, createClient } from "@quorate/client";
import { type CertificateAuthority, createCertificateAuthority, DnsServer, waitUntil } from "@quorate/testkit";
import { CACHE_SECONDS } from "./cluster-dns.ts";
import { CHART, CONTRIB, NAMESPACE } from "./containers.ts";
import { ControlPlane, pathOf, skipWithoutKubernetes } from "./control-plane.ts";
import { PodRunner } from "./pod-runner.ts";
import { fetchText, inSandboxes, type SandboxedTest } from "./running-containers.ts";
import { GATEWAY, QUORATE, type Sandbox } from "./sandbox.ts";

export const STATEFUL_SET: string = `${pathOf("StatefulSet", "apps/v1")}/quorate`;
/** This flag scales the chart's wait to the lab's DNS cache. */
export const SHORT_WAIT: string = `--set=minReadySeconds=${CACHE_SECONDS}`;
/** Backups are encrypted with this pair of age keys. */
export const IDENTITY: string = readFileSync(join(CONTRIB, "../packages/backup/testdata/format-2.key"), "utf8");
export const RECIPIENT: string = /age1\w+/.exec(IDENTITY)![0];

const WITHIN_MS = 300_000;
const WRITE_PAUSE_MS = 100;

type StatefulSet = {
  readonly metadata: { readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: Record<"observedGeneration" | "replicas" | "updatedReplicas" | "readyReplicas", number>;
};

type Requested = { readonly spec: { secretName: string; commonName: string; dnsNames?: string[] } };

/** Declares a test, which runs its file again in private namespaces. */
export function inChartLab(test: SandboxedTest, run: (lab: ChartLab) => Promise<void>): Promise<void> {
  const skip = test.skip || skipWithoutKubernetes();
  return inSandboxes({ ...test, skip, files: ["chart"] }, (_, { sandbox }) => withChartLab(sandbox, run));
}

/** The caller must be in private namespaces. */
export async function withChartLab(sandbox: Sandbox, run: (lab: ChartLab) => Promise<void>): Promise<void> {
  const dns = await DnsServer.start({}, 53, GATEWAY);
  const plane = await ControlPlane.start();
  const lab = new ChartLab(plane, new PodRunner(plane, sandbox), sandbox);
  dns.addressOf = (name) => lab.runner.dns.addressOf(name);
  const ending = new AbortController();
  plane.startControllers();
  const running = lab.runner.run(ending.signal);
  try {
    await Promise.race([run(lab), running]);
  } catch (error) {
    console.error("pending:", lab.runner.pending);
    for (const { pod, starts } of lab.runner.pods.values())
      console.error(`--- ${pod.metadata.name}, start ${starts.length}\n${starts[0]?.output().slice(-3_000)}`);
    throw error;
  } finally {
    ending.abort();
    await Promise.allSettled([lab.stopWriting(), running]);
    await plane.stop();
    dns.close();
  }
}

export class ChartLab {
  readonly plane: ControlPlane;
  readonly runner: PodRunner;
  /** The lab's clients use these options, such as a certificate. */
  access: ConnectOptions = {};
  readonly #sandbox: Sandbox;
  readonly #acknowledged: { readonly key: string; readonly revision: number; readonly atMs: number }[] = [];
  #attempts = 0;
  #isWriting = false;
  #writer: Promise<void> | undefined;

  constructor(plane: ControlPlane, runner: PodRunner, sandbox: Sandbox) {
    this.plane = plane;
    this.runner = runner;
    this.#sandbox = sandbox;
  }

  /** Rejects with Helm's message if it fails. */
  async helm(...args: readonly string[]): Promise<void> {
    const { exitCode, stderr } = await this.plane.helm(args);
    assert.equal(exitCode, 0, stderr);
  }

  /** Installs the chart with TLS and auth, and returns the CA. The lab's clients are root afterwards. */
  async installWithAuth(settings: string): Promise<CertificateAuthority> {
    const authority = createCertificateAuthority("ca");
    this.access = { tls: { ca: authority.ca, ...authority.issue("root") } };
    await this.plane.defineCustomKinds();
    await this.plane.setSecret("password", { password: "secret" });
    const auth = "tls.enabled=true,tls.certManager.enabled=true,auth.enabled=true,auth.passwordSecret=password";
    const installed = this.helm("install", "quorate", CHART, SHORT_WAIT, `--set=${auth},${settings}`);
    const isHookPending = (): boolean => [...this.runner.pending.keys()].join().includes("quorate-auth");
    await Promise.race([installed, this.wait("the hook waits for its certificate", isHookPending)]);
    await this.issueCertificates(authority, authority.ca);
    await installed;
    return authority;
  }

  upgrade(settings: string): Promise<void> {
    return this.helm("upgrade", "quorate", CHART, "--reuse-values", `--set=${settings}`);
  }

  /** It does what `kubectl exec POD -- quorate ARGS` does, and returns the output. */
  async exec(pod: string, ...args: readonly string[]): Promise<string> {
    const { exited, output } = this.#sandbox.run(this.runner.find(pod)!.container, [QUORATE, ...args]);
    assert.equal((await exited).code, 0, output());
    return output();
  }

  /** Fills the Secrets that the chart requests from cert-manager. */
  async issueCertificates(authority: CertificateAuthority, trusted: string): Promise<void> {
    for (const name of ["quorate-member", "quorate-root"]) {
      const { spec } = (await this.plane.send<Requested>(
        "GET",
        `${pathOf("Certificate", "cert-manager.io/v1")}/${name}`,
      ))!;
      const { cert, key } = authority.issue(spec.commonName, { hosts: spec.dnsNames ?? [], ipv4: [] });
      await this.plane.setSecret(spec.secretName, { "tls.crt": cert, "tls.key": key, "ca.crt": trusted });
    }
  }

  async wait(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    await waitUntil(what, WITHIN_MS, async () => (await isTrue()) || undefined);
  }

  /** Kills and deletes the pods at once, and waits until they are gone. */
  async deletePods(ordinals: readonly number[], how: "crashed" | "with volumes"): Promise<void> {
    const pods = ordinals.map((n) => this.runner.find(`quorate-${n}`)!);
    const names = pods.map(({ pod }) => pod.metadata.name);
    if (how === "with volumes")
      for (const name of names) await this.plane.send("DELETE", `${pathOf("PersistentVolumeClaim")}/data-${name}`);
    for (const { starts } of pods) starts[0]?.child.kill("SIGKILL");
    await Promise.all(names.map((name) => this.plane.send("DELETE", `${pathOf("Pod")}/${name}`)));
    await this.wait("the pods are gone", () => pods.every(({ pod }) => !this.runner.pods.has(pod.metadata.uid)));
  }

  async withClient<T>(host: string, use: (db: Client) => Promise<T>, options: ConnectOptions = {}): Promise<T> {
    const db = createClient({ endpoints: `${host}:2379`, sync: false, timeoutMs: 60_000, ...this.access, ...options });
    try {
      return await use(db);
    } finally {
      await db.close({ force: true });
    }
  }

  /** Waits for the rollout and for new writes, and checks the data. Returns the members' IDs in the pods' order. */
  async check(step: string, size: number, readReplicas = 0): Promise<bigint[]> {
    const names = Array.from({ length: size }, (_, n) => `quorate-${n}`);
    await this.wait(`${step}: the rollout ends`, () => this.#isRolledOut(names));
    const replicas = Array.from({ length: readReplicas }, (_, n) => `quorate-replica-${n}`);
    await this.wait(`${step}: the replicas are ready`, () => this.#areReady(replicas));
    await this.wait(`${step}: each name leads to its member`, () => this.runner.dns.isCurrent);
    this.#isWriting = true;
    this.#writer ??= this.#write();
    const before = this.#acknowledged.length;
    await this.wait(`${step}: writes succeed`, () => this.#acknowledged.length >= before + 5);
    const hosts = [...names.map((name) => `${name}.quorate`), ...replicas.map((name) => `${name}.quorate-replica`)];
    for (const host of hosts) await this.withClient(`${host}.${NAMESPACE}.svc`, (db) => this.#checkWrites(db));
    const members = await this.withClient("quorate-client", (db) => db.cluster.members());
    members.sort((a, b) => a.name.localeCompare(b.name));
    assert.deepEqual(
      members.map(({ name, isLearner, isReplica }) => [name, isLearner, isReplica]),
      [...names.map((name) => [name, false, false]), ...replicas.map((name) => [name, true, true])],
      step,
    );
    console.log(`${step}: ${this.#acknowledged.length} of ${this.#attempts} writes acknowledged, and none lost`);
    return members.map(({ id }) => id);
  }

  /** Waits until the backup has every write that has been acknowledged so far. */
  async backedUp(): Promise<void> {
    const { revision } = this.#acknowledged.at(-1)!;
    await this.wait("the backup is current", async () => (await this.backupMetric("revision")) >= revision);
  }

  /** Returns `quorate_backup_NAME`, or NaN if the backup reports no finite value. */
  async backupMetric(name: string): Promise<number> {
    const address = this.runner.find("quorate-backup")?.address;
    const metrics = address && (await fetchText(`http://${address}:2381/metrics`));
    return Number(new RegExp(`^quorate_backup_${name} (\\S+)$`, "m").exec(metrics ?? "")?.[1]);
  }

  /** Returns the longest time without an acknowledged write, from `startMs` to the last write. */
  longestPauseMs(startMs: number): number {
    const times = this.#acknowledged.map(({ atMs }) => atMs).filter((atMs) => atMs > startMs);
    return Math.max(...times.map((atMs, i) => atMs - (times[i - 1] ?? startMs)));
  }

  /** The next `check` starts the writer again. */
  async stopWriting(): Promise<void> {
    this.#isWriting = false;
    await this.#writer;
    this.#writer = undefined;
  }

  #areReady(names: readonly string[]): boolean {
    return names.every((name) => this.runner.find(name)?.state === "Ready");
  }

  async #isRolledOut(names: readonly string[]): Promise<boolean> {
    if (!this.#areReady(names)) return false;
    const { metadata, spec, status } = (await this.plane.send<StatefulSet>("GET", STATEFUL_SET))!;
    const counts = [spec.replicas, status.replicas, status.updatedReplicas, status.readyReplicas];
    return status.observedGeneration === metadata.generation && counts.every((count) => count === names.length);
  }

  async #checkWrites(db: Client): Promise<void> {
    const lost = new Map(this.#acknowledged.map(({ key, revision }) => [key, revision]));
    for await (const { key, modRevision } of db.list({ prefix: "w/" }))
      if (lost.get(key) === modRevision) lost.delete(key);
    assert.deepEqual([...lost], []);
  }

  #write(): Promise<void> {
    const write = async (db: Client): Promise<void> => {
      for (; this.#isWriting; await after(WRITE_PAUSE_MS)) {
        const key = `w/${this.#attempts++}`;
        const result = await db.put(key, "").catch(() => undefined);
        if (result !== undefined) this.#acknowledged.push({ key, revision: result.revision, atMs: performance.now() });
      }
    };
    return this.withClient("quorate-client", write, { timeoutMs: 3_000 });
  }
}
