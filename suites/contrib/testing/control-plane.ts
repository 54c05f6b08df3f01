/** Starts a real kube-apiserver on loopback, and sends it requests and Helm's commands for one namespace. */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { LabCluster } from "@quorate/harness";
import {
  type CommandResult,
  commandOutput,
  findInstalled,
  findProgram,
  notInstalled,
  runCommand,
  type Spawned,
  spawnLogged,
} from "@quorate/testkit";
import { findKubeApiserver, KubeApiserver } from "../../clients/applications/kube-apiserver.ts";
import { CONTRIB, type KubernetesObject, NAMESPACE } from "./containers.ts";
import type { Variables } from "./pods.ts";

const CONTROLLERS = "statefulset,deployment,replicaset,job,garbagecollector,serviceaccount,pvc-protection,disruption";
const CUSTOM_KINDS = {
  "cert-manager.io": ["Issuer", "Certificate"],
  "monitoring.coreos.com": ["PodMonitor", "PrometheusRule"],
};

export const HELM: Readonly<Record<3 | 4, string | undefined>> = {
  3: findInstalled("helm-3/bin/helm"),
  4: findProgram("helm"),
};

export function skipWithoutKubernetes(): string | false {
  const programs = [
    findKubeApiserver(),
    findProgram("kube-controller-manager"),
    findProgram("kubectl"),
    HELM[3],
    HELM[4],
  ];
  return (
    programs.includes(undefined) &&
    notInstalled("kube-apiserver, kube-controller-manager, kubectl, Helm 3 or Helm 4", "conda")
  );
}

/** Returns the path of the objects of a kind in the tests' namespace. */
export function pathOf(kind: string, apiVersion = "v1"): string {
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/namespaces/${NAMESPACE}/${pluralOf(kind)}`;
}

export class ControlPlane {
  helmVersion: 3 | 4 = 4;
  readonly #store: LabCluster;
  readonly #server: KubeApiserver;
  readonly #kubeconfig: string;
  #controllers: Spawned | undefined;

  private constructor(store: LabCluster, server: KubeApiserver) {
    this.#store = store;
    this.#server = server;
    this.#kubeconfig = join(store.root, "kubeconfig");
    server.writeKubeconfig(this.#kubeconfig, NAMESPACE);
    symlinkSync(CONTRIB, join(store.root, "contrib"));
  }

  /** The namespace has the pod security level `restricted`. */
  static async start(): Promise<ControlPlane> {
    const store = await LabCluster.start({ mode: "spawned", size: 1 });
    const plane = new ControlPlane(store, await KubeApiserver.start(findKubeApiserver()!, store));
    const labels = {
      "pod-security.kubernetes.io/enforce": "restricted",
      "pod-security.kubernetes.io/warn": "restricted",
    };
    await plane.send("POST", "/api/v1/namespaces", { metadata: { name: NAMESPACE, labels } });
    return plane;
  }

  /** The real controllers create and delete pods and claims. They run no container. */
  startControllers(): void {
    const flags = [
      `--kubeconfig=${this.#kubeconfig}`,
      `--controllers=${CONTROLLERS}`,
      "--leader-elect=false",
      "--secure-port=0",
    ];
    const log = join(this.#store.root, "controllers.log");
    this.#controllers = spawnLogged([findProgram("kube-controller-manager")!, ...flags], log);
  }

  /** The kinds of cert-manager and the Prometheus Operator get definitions that accept any field. */
  async defineCustomKinds(): Promise<void> {
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const versions = [{ name: "v1", served: true, storage: true, schema }];
    for (const [group, kinds] of Object.entries(CUSTOM_KINDS)) {
      for (const kind of kinds) {
        const spec = { group, scope: "Namespaced", names: { kind, plural: pluralOf(kind) }, versions };
        const metadata = { name: `${pluralOf(kind)}.${group}` };
        await this.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", { metadata, spec });
        await this.#store.wait(`${kind} is served`, async () => {
          const found = await this.send<{ resources: { kind: string }[] }>("GET", `/apis/${group}/v1`);
          return found?.resources.find((one) => one.kind === kind);
        });
      }
    }
  }

  /** Returns undefined if the object is missing or has changed. Any other error, or a warning, fails the test. */
  async send<T>(method: string, path: string, body?: unknown, type?: string): Promise<T | undefined> {
    const response = await this.#server.open(method, path, body, type);
    const [reply, status = 0] = [await text(response), response.statusCode];
    if (status === 404 || status === 409) return undefined;
    assert.deepEqual([status < 300, response.headers.warning], [true, undefined], `${method} ${path}: ${reply}`);
    return JSON.parse(reply) as T;
  }

  async list<T>(kind: string, query = ""): Promise<T[]> {
    return (await this.send<{ items: T[] }>("GET", `${pathOf(kind)}?${query}`))!.items;
  }

  /** It does what `kubectl apply --server-side` does. */
  async apply(object: Omit<KubernetesObject, "spec">): Promise<void> {
    const path = `${pathOf(object.kind, object.apiVersion)}/${object.metadata.name}`;
    const query = "fieldManager=kubectl&fieldValidation=Strict";
    assert.ok(await this.send("PATCH", `${path}?${query}`, object, "application/apply-patch+yaml"), path);
  }

  setSecret(name: string, values: Variables): Promise<void> {
    const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));
    return this.apply({ apiVersion: "v1", kind: "Secret", metadata: { name }, data });
  }

  /** Helm and kubectl run in a temporary folder with a link to contrib/, and see none of the user's settings. */
  get shellOptions(): { readonly cwd: string; readonly env: Variables } {
    const PATH = [dirname(HELM[this.helmVersion]!), dirname(findProgram("kubectl")!), process.env["PATH"]].join(":");
    return { cwd: this.#store.root, env: { HOME: this.#store.root, KUBECONFIG: this.#kubeconfig, PATH } };
  }

  helm(args: readonly string[]): Promise<CommandResult> {
    return runCommand("helm", args, { ...this.shellOptions, timeoutMs: 0 });
  }

  /** Runs commands as a user types them, and returns their output. Rejects at the first that fails. */
  shell(script: string): Promise<string> {
    return commandOutput("sh", ["-es"], { ...this.shellOptions, stdin: script, timeoutMs: 0 });
  }

  async stop(): Promise<void> {
    await this.#controllers?.stop("SIGKILL");
    await this.#server.kill();
    await this.#store.stop();
  }
}

function pluralOf(kind: string): string {
  return `${kind.toLowerCase().replace(/y$/, "ie")}s`;
}
