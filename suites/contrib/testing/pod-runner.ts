/**
 * Runs the API server's pods in the sandbox, and reports their state, so that the real controllers and Helm can act on
 * it. A new pod gets the address of another, deleted one if it can. Probes are made more often than they ask.
 */
import { mkdirSync, mkdtempSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as after } from "node:timers/promises";
import { findInstalled, type Spawned, tempFolder } from "@quorate/testkit";
import { ClusterDns } from "./cluster-dns.ts";
import { type Container, NAMESPACE } from "./containers.ts";
import { type ControlPlane, pathOf } from "./control-plane.ts";
import {
  commandOf,
  type DataSource,
  filesOf,
  MissingObject,
  type PodIdentity,
  type PodSpec,
  probeUrl,
  type Variables,
} from "./pods.ts";
import { fetchText } from "./running-containers.ts";
import { QUORATE, type Sandbox } from "./sandbox.ts";

/** The image with the tag `released` runs this release, and any other image runs the checkout. */
export const RELEASED: string | undefined = findInstalled("quorate-1466ccf");

const POLL_MS = 500;
const RESTART_MS = 2_000;

type Metadata = PodIdentity & { readonly deletionTimestamp?: string; readonly labels?: Variables };
type Service = { readonly metadata: Metadata; readonly spec: { clusterIP: string; selector?: Variables } };
type Stored = { readonly metadata: Metadata; readonly data?: Variables };
type Pod = { readonly metadata: Metadata; readonly spec: PodSpec; readonly status: { readonly phase: string } };

export type RunningPod = {
  readonly pod: Pod;
  readonly address: string;
  readonly container: Container;
  /** It has a process for each start of the container, with the latest first. */
  readonly starts: Spawned[];
  state: "Running" | "Ready" | "Succeeded" | "Failed" | undefined;
  /** This is the time of the latest start. */
  startedMs?: number;
  restartAtMs: number | undefined;
  isStopping: boolean;
};

export class PodRunner {
  /** This has the pods that have been started and still exist, by UID. */
  readonly pods: Map<string, RunningPod> = new Map();
  /** Pods with these names stay pending, as if they could not be scheduled. */
  readonly held: Set<string> = new Set();
  /** This says why each pending pod has not started. */
  readonly pending: Map<string, string> = new Map();
  readonly dns: ClusterDns = new ClusterDns();
  readonly #plane: ControlPlane;
  readonly #sandbox: Sandbox;
  /** This has the addresses of deleted pods, each with the pod's name, and the latest last. */
  readonly #freeAddresses = new Map<string, string>();
  readonly #files = tempFolder();
  /** This has the content of each mounted folder, as JSON. */
  readonly #mounted = new Map<string, string>();
  #domain = "";

  constructor(plane: ControlPlane, sandbox: Sandbox) {
    this.#plane = plane;
    this.#sandbox = sandbox;
    this.setDomain("cluster.local");
  }

  setDomain(domain: string): void {
    this.#domain = domain;
    this.#sandbox.useDns([`${NAMESPACE}.svc.${domain}`, `svc.${domain}`, domain]);
  }

  find(prefix: string): RunningPod | undefined {
    return [...this.pods.values()].find(({ pod, isStopping }) => pod.metadata.name.startsWith(prefix) && !isStopping);
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      for (; !signal.aborted; await after(POLL_MS)) await this.#sync();
    } finally {
      await Promise.all([...this.pods.values()].map(async ({ starts }) => starts[0]?.stop("SIGKILL")));
    }
  }

  async #sync(): Promise<void> {
    const pods = await this.#plane.list<Pod>("Pod");
    const source = await this.#readData();
    for (const [uid, { pod, address, container, starts }] of this.pods) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) continue;
      await starts[0]?.stop("SIGKILL");
      this.#sandbox.remove(container);
      this.#freeAddresses.set(address, pod.metadata.name);
      this.pods.delete(uid);
    }
    this.pending.clear();
    for (const pod of pods) {
      await this.#syncPod(pod, source).catch((error: unknown) => {
        if (!(error instanceof MissingObject)) throw error;
        this.pending.set(pod.metadata.name, error.message);
      });
    }
    this.#publishNames(await this.#plane.list<Service>("Service"));
  }

  async #readData(): Promise<DataSource> {
    const secrets = await this.#plane.list<Stored>("Secret", "labelSelector=owner!=helm");
    const maps = await this.#plane.list<Stored>("ConfigMap");
    return (kind, name) => {
      const data = (kind === "Secret" ? secrets : maps).find(({ metadata }) => metadata.name === name)?.data;
      if (data === undefined || kind === "ConfigMap") return data;
      return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
    };
  }

  async #syncPod(pod: Pod, source: DataSource): Promise<void> {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const running = this.pods.get(uid);
    if (deletionTimestamp !== undefined) return running && this.#stop(running);
    if (running === undefined) return this.held.has(name) ? undefined : this.#admit(pod, source);
    this.#mountFiles(pod, source);
    const [last] = running.starts;
    if (last !== undefined && isAlive(last))
      return this.#report(running, (await isReady(running)) ? "Ready" : "Running");
    if (last !== undefined && pod.spec.restartPolicy === "Never")
      return this.#report(running, last.child.exitCode === 0 ? "Succeeded" : "Failed");
    await this.#report(running, "Running");
    running.restartAtMs ??= performance.now() + RESTART_MS;
    if (performance.now() < running.restartAtMs) return;
    running.restartAtMs = undefined;
    running.startedMs = performance.now();
    const program = pod.spec.containers[0].image.endsWith(":released") ? join(RELEASED!, "bin/quorate") : QUORATE;
    running.starts.unshift(this.#sandbox.run(running.container, [program, ...running.container.args]));
  }

  async #admit(pod: Pod, source: DataSource): Promise<void> {
    const { name, uid } = pod.metadata;
    const { volumeMounts = [] } = pod.spec.containers[0];
    const writable = volumeMounts.find(({ readOnly }) => !readOnly);
    const claims = await this.#bindClaims(pod);
    const mounts = { ...this.#mountFiles(pod, source) };
    for (const mount of volumeMounts) {
      const volume = claims.get(mount.name);
      if (volume !== undefined && mount.readOnly)
        mounts[mount.mountPath] = this.#sandbox.volumeOf({ host: name, volume });
    }
    const container: Container = {
      ...commandOf(pod.spec, pod.metadata, source),
      host: `${name}-${uid}`,
      mountPath: writable?.mountPath ?? "/var/lib/none",
      volume: claims.get(writable?.name ?? "") ?? uid,
      mounts,
      identityPath: undefined,
      probes: [],
    };
    // The API server waits for a pod to stop only if it has a node.
    const binding = { metadata: { name, uid }, target: { name: "sandbox" } };
    if (!(await this.#plane.send("POST", `${pathOf("Pod")}/${name}/binding`, binding))) return;
    const [reused] = [...this.#freeAddresses].findLast(([, owner]) => owner !== name) ?? [];
    const address = this.#sandbox.create(container, reused);
    this.#freeAddresses.delete(address);
    this.pods.set(uid, { pod, address, container, starts: [], state: undefined, restartAtMs: 0, isStopping: false });
  }

  /** Returns the UIDs of the pod's claims by their volumes' names. A folder is named by one, so a new claim is empty. */
  async #bindClaims({ spec }: Pod): Promise<Map<string, string>> {
    const uids = new Map<string, string>();
    for (const { name, persistentVolumeClaim } of spec.volumes ?? []) {
      if (persistentVolumeClaim === undefined) continue;
      const { claimName } = persistentVolumeClaim;
      const path = `${pathOf("PersistentVolumeClaim")}/${claimName}/status`;
      const bound = { status: { phase: "Bound" } };
      const claim = await this.#plane.send<Stored>("PATCH", path, bound, "application/merge-patch+json");
      if (claim === undefined || claim.metadata.deletionTimestamp)
        throw new MissingObject(`there is no claim ${claimName}`);
      uids.set(name, claim.metadata.uid);
    }
    return uids;
  }

  /** Brings the pod's Secrets and ConfigMaps up to date, and returns their folders by mount path. */
  #mountFiles({ spec, metadata }: Pod, source: DataSource): Variables {
    const mounts: Record<string, string> = {};
    for (const { name, mountPath } of spec.containers[0].volumeMounts ?? []) {
      const files = filesOf(spec.volumes!.find((volume) => volume.name === name)!, source);
      if (files === undefined) continue;
      const folder = join(this.#files, metadata.uid, name);
      if (this.#mounted.get(folder) !== JSON.stringify(files)) replaceFiles(folder, files);
      this.#mounted.set(folder, JSON.stringify(files));
      mounts[mountPath] = folder;
    }
    return mounts;
  }

  async #stop(running: RunningPod): Promise<void> {
    const [last] = running.starts;
    if (!running.isStopping) last?.child.kill("SIGTERM");
    running.isStopping = true;
    if (last !== undefined && isAlive(last)) return;
    const { name, uid } = running.pod.metadata;
    await this.#plane.send("DELETE", `${pathOf("Pod")}/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } });
  }

  async #report(running: RunningPod, state: RunningPod["state"]): Promise<void> {
    if (running.state === state) return;
    // The controllers count minReadySeconds from this time.
    const lastTransitionTime = new Date().toISOString();
    const conditions = [{ type: "Ready", status: state === "Ready" ? "True" : "False", lastTransitionTime }];
    const status = { phase: state === "Ready" ? "Running" : state, conditions };
    const path = `${pathOf("Pod")}/${running.pod.metadata.name}/status`;
    await this.#plane.send("PATCH", path, { status }, "application/merge-patch+json");
    running.state = state;
  }

  /** A Service that is not headless has the address of one of its ready pods. */
  #publishNames(all: readonly Service[]): void {
    const plain = all.filter(({ spec }) => spec.clusterIP !== "None");
    const suffix = `${NAMESPACE}.svc.${this.#domain}`;
    const [hosts, services] = [new Map<string, string>(), new Map<string, string>()];
    for (const { pod, address, state, isStopping } of this.pods.values()) {
      const label = pod.metadata.labels?.["app.kubernetes.io/name"] ?? "";
      const service = plain.find(({ spec }) => spec.selector?.["app.kubernetes.io/name"] === label);
      if (service !== undefined && state === "Ready" && !isStopping)
        services.set(`${service.metadata.name}.${suffix}`, address);
      if (pod.spec.subdomain === undefined) continue;
      hosts.set(`${pod.metadata.name}.${pod.spec.subdomain}.${suffix}`, address);
    }
    this.dns.publish(hosts, services);
  }
}

function isAlive({ child }: Spawned): boolean {
  return child.exitCode === null && child.signalCode === null;
}

async function isReady({ pod, address, startedMs = 0 }: RunningPod): Promise<boolean> {
  const [container] = pod.spec.containers;
  if (container.readinessProbe === undefined) return true;
  if (performance.now() - startedMs < (container.readinessProbe.initialDelaySeconds ?? 0) * 1_000) return false;
  const url = probeUrl(container, container.readinessProbe, address);
  return (await fetchText(url, undefined, AbortSignal.timeout(2_000))) !== undefined;
}

/** As in Kubernetes, all files change at once, because they are links through one link. */
function replaceFiles(folder: string, files: Variables): void {
  mkdirSync(folder, { recursive: true });
  const version = mkdtempSync(join(folder, "..version-"));
  const link = (name: string, target: string): void => {
    symlinkSync(target, join(folder, "..new"));
    renameSync(join(folder, "..new"), join(folder, name));
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text);
  link("..data", basename(version));
  for (const name of Object.keys(files)) link(name, `..data/${name}`);
}
