/** Reads the files of contrib/, and works out the containers that Kubernetes and Compose would start from them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { commandOf, type PodSpec, probeUrl, type Variables } from "./pods.ts";

export const CONTRIB: string = join(import.meta.dirname, "../../../contrib");
export const KUBERNETES_FILE: string = join(CONTRIB, "kubernetes.yaml");
export const CHART: string = join(CONTRIB, "chart");
export const COMPOSE_FILE: string = join(CONTRIB, "compose.yaml");
export const NAMESPACE = "shop";

export type Container = {
  /** Its name in DNS. */
  readonly host: string;
  /** For the image's entry point. */
  readonly args: readonly string[];
  readonly env: Variables;
  /** Where its one writable volume is mounted. */
  readonly mountPath: string;
  /** This names the volume if it outlives the container. */
  readonly volume?: string;
  /** These folders or named volumes are mounted read-only, by their paths under /run. */
  readonly mounts?: Variables;
  /** Where it finds the user's age identity, if there is one. */
  readonly identityPath: string | undefined;
  /** All succeed while it is healthy. A command runs inside the container. */
  readonly probes: readonly ({ readonly url: string } | { readonly command: readonly string[] })[];
};

export type Deployment = { readonly members: readonly Container[]; readonly backup: Container };

export type KubernetesObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Variables;
  readonly spec: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly template?: { readonly spec: PodSpec };
  };
};

type ComposeService = {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string | null>>;
  readonly volumes: readonly string[];
  readonly healthcheck?: { readonly test: readonly string[] };
};

export function kubernetesObjects(text: string = readFileSync(KUBERNETES_FILE, "utf8")): KubernetesObject[] {
  return parseAllDocuments(text).map((one) => one.toJS() as KubernetesObject);
}

function kubernetesDeployment(bucket: Variables = {}): Deployment {
  const objects = kubernetesObjects();
  const set = objects.find(({ kind }) => kind === "StatefulSet")!;
  const backup = objects.find(({ kind }) => kind === "Deployment")!;
  const members = Array.from({ length: set.spec.replicas ?? 0 }, (_, i) => {
    const pod = `${set.metadata.name}-${i}`;
    return containerOf(set, pod, `${pod}.${set.spec.serviceName}.${NAMESPACE}.svc`, bucket);
  });
  const { name } = backup.metadata;
  return { members, backup: containerOf(backup, name, `${name}.${NAMESPACE}.svc`, bucket) };
}

function containerOf({ spec }: KubernetesObject, pod: string, host: string, bucket: Variables): Container {
  const template = spec.template!.spec;
  const [container] = template.containers;
  const command = commandOf(template, { name: pod, namespace: NAMESPACE, uid: pod }, (kind, name) =>
    name === "quorate-bucket"
      ? bucket
      : kubernetesObjects().find((one) => one.kind === kind && one.metadata.name === name)?.data,
  );
  const { volumeMounts = [], startupProbe, livenessProbe, readinessProbe } = container;
  const identity = template.volumes?.find(({ secret }) => secret?.secretName === "quorate-identity");
  const secrets = volumeMounts.find(({ name }) => name === identity?.name)?.mountPath;
  const probes = [startupProbe, livenessProbe, readinessProbe].flatMap((probe) =>
    probe === undefined ? [] : { url: probeUrl(container, probe, host) },
  );
  const { mountPath } = volumeMounts[0]!;
  return { host, ...command, mountPath, identityPath: secrets && `${secrets}/identity.txt`, probes };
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
    const [own, identity, ...shared] = volumes.map((volume) => interpolate(volume).split(":"));
    const mounts = Object.fromEntries(shared.map(([name, path]) => [path, name]));
    return { host, args: command, env, mountPath: own![1]!, identityPath: identity?.[1], mounts, probes };
  });
  return { members: all.filter(({ host }) => host !== "backup"), backup: all.find(({ host }) => host === "backup")! };
}

/** `bucket` is the user's secret `quorate-bucket`, or the environment of Compose. */
export const DEPLOYMENTS: Readonly<Record<string, (bucket?: Variables) => Deployment>> = {
  "kubernetes.yaml": kubernetesDeployment,
  "compose.yaml": composeDeployment,
};
