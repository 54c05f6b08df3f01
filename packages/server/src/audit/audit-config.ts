/** The audit log's flags. */
import type { FlagValues, Parsed } from "@quorate/flags";
import type { LogRotation } from "@quorate/telemetry";
import { parseRotation } from "../config/logging.ts";

export type AuditConfig = {
  /** "-" is standard output. */
  readonly path: string;
  readonly policyFile: string | undefined;
  readonly isStrict: boolean;
  readonly rotation: LogRotation;
};

export function auditOf(values: FlagValues): Parsed<{ readonly audit?: AuditConfig }> {
  const path = values.text("audit-log");
  if (path === "") {
    const stray = ["audit-policy", "audit-strict", "audit-rotation-config-json"].find(
      (name) => !values.isDefault(name),
    );
    return stray === undefined ? { value: {} } : { problem: `--${stray} requires --audit-log` };
  }
  if (values.texts("log-outputs").includes(path)) return { problem: "--audit-log must not be one of --log-outputs" };
  const rotation = parseRotation(values.text("audit-rotation-config-json"));
  if ("problem" in rotation) return { problem: `--audit-rotation-config-json: ${rotation.problem}` };
  const policyFile = values.text("audit-policy") || undefined;
  return { value: { audit: { path, policyFile, isStrict: values.isOn("audit-strict"), rotation: rotation.value } } };
}
