/**
 * Values that kube-apiserver 1.34 has stored in suites/clients/applications/process-kubernetes-ui.test.ts. The frames
 * were written by `compression.WithCompression` of k8s.io/apiserver v0.38.0, from `pod`, `secret`, and a Secret in JSON
 * that is too short to shrink.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

type Frame = "deflatedPod" | "deflatedSecret" | "storedSecret";
type Name = "pod" | "secret" | "changedSecret" | "lease" | "configMap" | "encrypted" | "customJson" | "customCbor";

const FILE = join(import.meta.dirname, "../../testdata/kubernetes.json");

export const KUBERNETES_VALUES = Object.fromEntries(
  Object.entries<string>(JSON.parse(readFileSync(FILE, "utf8"))).map(([name, base64]) => [
    name,
    Uint8Array.from(Buffer.from(base64, "base64")),
  ]),
) as Readonly<Record<Name | Frame, Uint8Array>>;

/** Matches the passwords in `secret` and `changedSecret`, as plain text, in base64 or in hex. */
export const SECRET_TEXTS: RegExp = /s3cr3t|czNjcjN0|73 ?33 ?63 ?72/;
