/** Reads the files of contrib/, and works out the containers that Kubernetes and Compose would start from them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";

export const CONTRIB: string = join(import.meta.dirname, "../../../../contrib");
export const KUBERNETES_FILE: string = join(CONTRIB, "kubernetes.yaml");
export const COMPOSE_FILE: string = join(CONTRIB, "compose.yaml");
export const NAMESPACE = "shop";

export type Container = {
  /** Its name in DNS. */
  readonly host: string;
  /** For the image's entry point. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Where its one volume is mounted. */
  readonly mountPath: string;
  /** All succeed while it is healthy. A command runs inside the container. */
  readonly probes: readonly ({ readonly url: string } | { readonly command: readonly string[] })[];
};

export type Deployment = { readonly members: readonly Container[]; readonly backup: Container };

type HttpProbe = { readonly httpGet: { readonly path: string; readonly port: string } };

type PodContainer = Partial<Record<`${"startup" | "liveness" | "readiness"}Probe`, HttpProbe>> & {
  readonly args: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly [{ readonly mountPath: string }];
};

export type KubernetesObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly template?: { readonly spec: { readonly containers: readonly [PodContainer] } };
  };
};

type ComposeService = {
  readonly command: readonly string[];
  readonly environment: readonly string[];
  readonly volumes: readonly [string];
  readonly healthcheck?: { readonly test: readonly string[] };
};

export function kubernetesObjects(): KubernetesObject[] {
  return parseAllDocuments(readFileSync(KUBERNETES_FILE, "utf8")).map((one) => one.toJS() as KubernetesObject);
}

export function kubernetesDeployment(): Deployment {
  const objects = kubernetesObjects();
  const set = objects.find(({ kind }) => kind === "StatefulSet")!;
  const backup = objects.find(({ kind }) => kind === "Deployment")!;
  const members = Array.from({ length: set.spec.replicas ?? 0 }, (_, i) => {
    const pod = `${set.metadata.name}-${i}`;
    return containerOf(set, pod, `${pod}.${set.spec.serviceName}.${NAMESPACE}.svc`);
  });
  return { members, backup: containerOf(backup, backup.metadata.name, backup.metadata.name) };
}

function containerOf({ spec }: KubernetesObject, pod: string, host: string): Container {
  const [container] = spec.template!.spec.containers;
  const fields: Readonly<Record<string, string>> = { "metadata.name": pod, "metadata.namespace": NAMESPACE };
  const env: Record<string, string> = {};
  // As the kubelet does, it expands only variables that are defined earlier.
  const expand = (text: string): string => text.replace(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? all);
  for (const { name, value = "", valueFrom } of container.env)
    env[name] = valueFrom === undefined ? expand(value) : fields[valueFrom.fieldRef.fieldPath]!;
  const probes = [container.startupProbe, container.livenessProbe, container.readinessProbe].flatMap((probe) => {
    const port = container.ports.find(({ name }) => name === probe?.httpGet.port)?.containerPort;
    return probe === undefined ? [] : [{ url: `http://${host}:${port}${probe.httpGet.path}` }];
  });
  return { host, args: container.args.map(expand), env, mountPath: container.volumeMounts[0].mountPath, probes };
}

export function composeDeployment(): Deployment {
  const file = parse(readFileSync(COMPOSE_FILE, "utf8"), { merge: true }) as {
    services: Record<string, ComposeService>;
  };
  const all = Object.entries(file.services).map(([host, { command, environment, volumes, healthcheck }]): Container => {
    // A variable without a value is passed on from the user's environment.
    const given = environment.filter((line) => line.includes("=")).map((line) => line.split(/=(.*)/s, 2));
    const probes = healthcheck === undefined ? [] : [{ command: healthcheck.test.slice(1) }];
    const env = Object.fromEntries(given) as Container["env"];
    return { host, args: command, env, mountPath: volumes[0].split(":")[1]!, probes };
  });
  return { members: all.filter(({ host }) => host !== "backup"), backup: all.find(({ host }) => host === "backup")! };
}
