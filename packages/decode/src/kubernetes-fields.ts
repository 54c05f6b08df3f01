/**
 * The field names of Kubernetes' protobuf messages. The tables cover the metadata that every object has, and the most
 * useful fields of a few kinds, such as Pod. Other fields are shown by their numbers. Kubernetes never reuses a field
 * number, so the names stay valid.
 */

/**
 * The type of a protobuf field. A `map` has string keys, and strings or bytes as values. An `unknown` field is decoded
 * without a schema.
 */
export type FieldType = "string" | "int" | "bool" | "time" | "map" | "unknown" | Schema;

/** A message's field names and types, by field number. A name that ends in `[]` marks a repeated field. */
export type Schema = { readonly [number: number]: readonly [name: string, type: FieldType] };

const OWNER_REFERENCE: Schema = {
  1: ["kind", "string"],
  3: ["name", "string"],
  4: ["uid", "string"],
  5: ["apiVersion", "string"],
  6: ["controller", "bool"],
  7: ["blockOwnerDeletion", "bool"],
};

const MANAGED_FIELDS: Schema = {
  1: ["manager", "string"],
  2: ["operation", "string"],
  3: ["apiVersion", "string"],
  4: ["time", "time"],
  6: ["fieldsType", "string"],
  7: ["fieldsV1", { 1: ["raw", "string"] }],
  8: ["subresource", "string"],
};

const METADATA: Schema = {
  1: ["name", "string"],
  2: ["generateName", "string"],
  3: ["namespace", "string"],
  4: ["selfLink", "string"],
  5: ["uid", "string"],
  6: ["resourceVersion", "string"],
  7: ["generation", "int"],
  8: ["creationTimestamp", "time"],
  9: ["deletionTimestamp", "time"],
  10: ["deletionGracePeriodSeconds", "int"],
  11: ["labels", "map"],
  12: ["annotations", "map"],
  13: ["ownerReferences[]", OWNER_REFERENCE],
  14: ["finalizers[]", "string"],
  15: ["clusterName", "string"],
  17: ["managedFields[]", MANAGED_FIELDS],
};

const PORT: Schema = {
  1: ["name", "string"],
  2: ["hostPort", "int"],
  3: ["containerPort", "int"],
  4: ["protocol", "string"],
  5: ["hostIP", "string"],
};

const CONTAINER: Schema = {
  1: ["name", "string"],
  2: ["image", "string"],
  3: ["command[]", "string"],
  4: ["args[]", "string"],
  5: ["workingDir", "string"],
  6: ["ports[]", PORT],
  7: ["env[]", { 1: ["name", "string"], 2: ["value", "string"], 3: ["valueFrom", "unknown"] }],
  8: ["resources", { 1: ["limits[]", "unknown"], 2: ["requests[]", "unknown"] }],
  9: ["volumeMounts[]", { 1: ["name", "string"], 2: ["readOnly", "bool"], 3: ["mountPath", "string"] }],
  13: ["terminationMessagePath", "string"],
  14: ["imagePullPolicy", "string"],
  16: ["stdin", "bool"],
  17: ["stdinOnce", "bool"],
  18: ["tty", "bool"],
  20: ["terminationMessagePolicy", "string"],
};

const TOLERATION: Schema = {
  1: ["key", "string"],
  2: ["operator", "string"],
  3: ["value", "string"],
  4: ["effect", "string"],
  5: ["tolerationSeconds", "int"],
};

const POD_SPEC: Schema = {
  1: ["volumes[]", { 1: ["name", "string"] }],
  2: ["containers[]", CONTAINER],
  3: ["restartPolicy", "string"],
  4: ["terminationGracePeriodSeconds", "int"],
  6: ["dnsPolicy", "string"],
  7: ["nodeSelector", "map"],
  8: ["serviceAccountName", "string"],
  9: ["serviceAccount", "string"],
  10: ["nodeName", "string"],
  11: ["hostNetwork", "bool"],
  12: ["hostPID", "bool"],
  13: ["hostIPC", "bool"],
  14: ["securityContext", {}],
  16: ["hostname", "string"],
  17: ["subdomain", "string"],
  19: ["schedulerName", "string"],
  20: ["initContainers[]", CONTAINER],
  21: ["automountServiceAccountToken", "bool"],
  22: ["tolerations[]", TOLERATION],
  24: ["priorityClassName", "string"],
  25: ["priority", "int"],
  30: ["enableServiceLinks", "bool"],
  31: ["preemptionPolicy", "string"],
};

const POD_CONDITION: Schema = {
  1: ["type", "string"],
  2: ["status", "string"],
  3: ["lastProbeTime", "time"],
  4: ["lastTransitionTime", "time"],
  5: ["reason", "string"],
  6: ["message", "string"],
};

const POD_STATUS: Schema = {
  1: ["phase", "string"],
  2: ["conditions[]", POD_CONDITION],
  3: ["message", "string"],
  4: ["reason", "string"],
  5: ["hostIP", "string"],
  6: ["podIP", "string"],
  7: ["startTime", "time"],
  9: ["qosClass", "string"],
  11: ["nominatedNodeName", "string"],
};

const LEASE_SPEC: Schema = {
  1: ["holderIdentity", "string"],
  2: ["leaseDurationSeconds", "int"],
  3: ["acquireTime", "time"],
  4: ["renewTime", "time"],
  5: ["leaseTransitions", "int"],
};

/** The schemas of the known kinds, keyed by `apiVersion` and `kind`. */
const KINDS: Readonly<Record<string, Schema>> = {
  "v1 ConfigMap": { 2: ["data", "map"], 3: ["binaryData", "map"], 4: ["immutable", "bool"] },
  "v1 Pod": { 2: ["spec", POD_SPEC], 3: ["status", POD_STATUS] },
  "v1 Secret": { 2: ["data", "map"], 3: ["type", "string"], 4: ["stringData", "map"], 5: ["immutable", "bool"] },
  "coordination.k8s.io/v1 Lease": { 2: ["spec", LEASE_SPEC] },
};

export function schemaOf(apiVersion: string, kind: string): Schema {
  return { 1: ["metadata", METADATA], ...KINDS[`${apiVersion} ${kind}`] };
}
