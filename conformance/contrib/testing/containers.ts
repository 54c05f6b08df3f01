/** Reads the files of contrib/, and works out the containers that Kubernetes and Compose would start from them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";

export const CONTRIB: string = join(import.meta.dirname, "../../../../contrib");
export const KUBERNETES_FILE: string = join(CONTRIB, "kubernetes.yaml");
export const COMPOSE_FILE: string = join(CONTRIB, "compose.yaml");
export const NAMESPACE = "shop";

/** The user's secret `quorate-bucket`, or the environment of Compose. */
export type Variables = Readonly<Record<string, string>>;

export type Container = {
  /** Its name in DNS. */
  readonly host: string;
  /** For the image's entry point. */
  readonly args: readonly string[];
  readonly env: Variables;
  /** Where its one writable volume is mounted. */
  readonly mountPath: string;
  /** Where it finds the user's age identity, if there is one. */
  readonly identityPath: string | undefined;
  /** All succeed while it is healthy. A command runs inside the container. */
  readonly probes: readonly ({ readonly url: string } | { readonly command: readonly string[] })[];
};

export type Deployment = { readonly members: readonly Container[]; readonly backup: Container };

type HttpProbe = { readonly httpGet: { readonly path: string; readonly port: string } };

type Named = { readonly name: string };
type ValueFrom = { readonly fieldRef?: { fieldPath: string }; readonly secretKeyRef?: Named & { key: string } };

type PodContainer = Partial<Record<`${"startup" | "liveness" | "readiness"}Probe`, HttpProbe>> & {
  readonly args: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: ValueFrom }[];
  readonly envFrom: readonly { readonly secretRef?: Named; readonly configMapRef?: Named }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly (Named & { readonly mountPath: string })[];
};

export type KubernetesObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Variables;
  readonly spec: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly template?: {
      readonly spec: {
        readonly containers: readonly [PodContainer];
        readonly volumes: readonly (Named & { readonly secret?: { readonly secretName: string } })[];
      };
    };
  };
};

type ComposeService = {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string | null>>;
  readonly volumes: readonly [string, string];
  readonly healthcheck?: { readonly test: readonly string[] };
};

export function kubernetesObjects(): KubernetesObject[] {
  return parseAllDocuments(readFileSync(KUBERNETES_FILE, "utf8")).map((one) => one.toJS() as KubernetesObject);
}

function kubernetesDeployment(bucket: Variables = {}): Deployment {
  const objects = kubernetesObjects();
  const set = objects.find(({ kind }) => kind === "StatefulSet")!;
  const backup = objects.find(({ kind }) => kind === "Deployment")!;
  const members = Array.from({ length: set.spec.replicas ?? 0 }, (_, i) => {
    const pod = `${set.metadata.name}-${i}`;
    return containerOf(set, pod, `${pod}.${set.spec.serviceName}.${NAMESPACE}.svc`, bucket);
  });
  return { members, backup: containerOf(backup, backup.metadata.name, backup.metadata.name, bucket) };
}

function environmentOf(container: PodContainer, pod: string, bucket: Variables): Variables {
  const fields: Variables = { "metadata.name": pod, "metadata.namespace": NAMESPACE };
  const secret = (ref: Named | undefined): Variables => (ref?.name === "quorate-bucket" ? bucket : {});
  const env: Record<string, string> = {};
  for (const { secretRef, configMapRef } of container.envFrom) {
    const map = kubernetesObjects().find((one) => one.kind === "ConfigMap" && one.metadata.name === configMapRef?.name);
    Object.assign(env, map?.data, secret(secretRef));
  }
  for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of container.env) {
    const found = fieldRef ? fields[fieldRef.fieldPath] : secretKeyRef && secret(secretKeyRef)[secretKeyRef.key];
    const text = value === undefined ? found : expand(value, env);
    if (text !== undefined) env[name] = text;
  }
  return env;
}

/** As the kubelet does, it expands only variables that are defined earlier. */
function expand(text: string, env: Variables): string {
  return text.replace(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? all);
}

function containerOf({ spec }: KubernetesObject, pod: string, host: string, bucket: Variables): Container {
  const {
    containers: [container],
    volumes,
  } = spec.template!.spec;
  const env = environmentOf(container, pod, bucket);
  const identity = volumes.find(({ secret }) => secret?.secretName === "quorate-identity");
  const secrets = container.volumeMounts.find(({ name }) => name === identity?.name)?.mountPath;
  const probes = [container.startupProbe, container.livenessProbe, container.readinessProbe].flatMap((probe) => {
    const port = container.ports.find(({ name }) => name === probe?.httpGet.port)?.containerPort;
    return probe === undefined ? [] : [{ url: `http://${host}:${port}${probe.httpGet.path}` }];
  });
  const args = container.args.map((arg) => expand(arg, env));
  const { mountPath } = container.volumeMounts[0]!;
  return { host, args, env, mountPath, identityPath: secrets && `${secrets}/identity.txt`, probes };
}

function composeDeployment(given: Variables = {}): Deployment {
  const file = parse(readFileSync(COMPOSE_FILE, "utf8"), { merge: true }) as {
    services: Record<string, ComposeService>;
  };
  const interpolate = (text: string): string =>
    text.replace(/\$\{(\w+):-(.*?)\}/g, (_, name: string, fallback: string) => given[name] || fallback);
  const all = Object.entries(file.services).map(([host, { command, environment, volumes, healthcheck }]): Container => {
    const env: Record<string, string> = {};
    for (const [name, value] of Object.entries(environment)) {
      // A variable without a value is passed on from the user's environment.
      const text = value === null ? given[name] : interpolate(value);
      if (text !== undefined) env[name] = text;
    }
    const probes = healthcheck === undefined ? [] : [{ command: healthcheck.test.slice(1) }];
    const [mountPath = "", identityPath] = volumes.map((volume) => interpolate(volume).split(":")[1]);
    return { host, args: command, env, mountPath, identityPath, probes };
  });
  return { members: all.filter(({ host }) => host !== "backup"), backup: all.find(({ host }) => host === "backup")! };
}

export const DEPLOYMENTS: Readonly<Record<string, (bucket?: Variables) => Deployment>> = {
  "kubernetes.yaml": kubernetesDeployment,
  "compose.yaml": composeDeployment,
};
