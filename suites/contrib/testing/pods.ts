/** Works out the arguments and variables that a kubelet would give to the container of a pod. */

export type Variables = Readonly<Record<string, string>>;

type Named = { readonly name: string };
type Reference = Named & { readonly optional?: boolean };
type ValueFrom = { readonly fieldRef?: { fieldPath: string }; readonly secretKeyRef?: Reference & { key: string } };
type HttpProbe = {
  readonly initialDelaySeconds?: number;
  readonly httpGet: { readonly path: string; readonly port: string };
};

type PodContainer = Partial<Record<`${"startup" | "liveness" | "readiness"}Probe`, HttpProbe>> & {
  readonly image: string;
  readonly args: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: ValueFrom }[];
  readonly envFrom?: readonly { readonly secretRef?: Reference; readonly configMapRef?: Reference }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly (Named & { readonly mountPath: string; readonly readOnly?: boolean })[];
};

export type Volume = Named & {
  readonly secret?: { readonly secretName: string; readonly optional?: boolean };
  readonly configMap?: Reference;
  readonly persistentVolumeClaim?: { readonly claimName: string };
};

export type PodSpec = {
  readonly containers: readonly [PodContainer];
  readonly volumes?: readonly Volume[];
  readonly restartPolicy?: string;
  readonly subdomain?: string;
};

export type PodIdentity = Named & { readonly namespace: string; readonly uid: string };

/** Returns the data of an object, or undefined if there is none of that name. */
export type DataSource = (kind: "Secret" | "ConfigMap", name: string) => Variables | undefined;

export function commandOf(
  { containers: [container] }: PodSpec,
  pod: PodIdentity,
  source: DataSource,
): { readonly args: readonly string[]; readonly env: Variables } {
  const fields: Variables = { "metadata.name": pod.name, "metadata.namespace": pod.namespace, "metadata.uid": pod.uid };
  const env: Record<string, string> = {};
  for (const { secretRef, configMapRef } of container.envFrom ?? [])
    Object.assign(env, dataOf(source, "ConfigMap", configMapRef), dataOf(source, "Secret", secretRef));
  for (const { name, value, valueFrom: { fieldRef, secretKeyRef: key } = {} } of container.env) {
    const found = fieldRef ? fields[fieldRef.fieldPath] : key && dataOf(source, "Secret", key)?.[key.key];
    const text = value === undefined ? found : expand(value, env);
    if (text !== undefined) env[name] = text;
  }
  return { args: container.args.map((arg) => expand(arg, env)), env };
}

/** Returns undefined unless the volume shows a Secret or a ConfigMap. */
export function filesOf({ secret, configMap }: Volume, source: DataSource): Variables | undefined {
  if (secret === undefined) return dataOf(source, "ConfigMap", configMap);
  return dataOf(source, "Secret", { ...secret, name: secret.secretName });
}

export function probeUrl({ ports = [] }: PodContainer, { httpGet }: HttpProbe, host: string): string {
  return `http://${host}:${ports.find(({ name }) => name === httpGet.port)?.containerPort}${httpGet.path}`;
}

/** A pod needs an object that does not exist, so a kubelet would wait. */
export class MissingObject extends Error {}

function dataOf(source: DataSource, kind: "Secret" | "ConfigMap", to: Reference | undefined): Variables | undefined {
  if (to === undefined) return undefined;
  const data = source(kind, to.name);
  if (data === undefined && to.optional !== true) throw new MissingObject(`there is no ${kind} ${to.name}`);
  return data ?? {};
}

/** As the kubelet does, it expands only variables that are defined earlier. */
function expand(text: string, env: Variables): string {
  return text.replace(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? all);
}
