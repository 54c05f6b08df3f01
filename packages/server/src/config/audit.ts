/** The audit log's flags. */
import type { AuditRule } from "@quorate/api";
import type { FlagValues, Parsed } from "@quorate/flags";
import type { LogRotation } from "@quorate/telemetry";
import type { RuleSource } from "../rules/rule-set.ts";
import { logTargetOf } from "./log-output.ts";
import { parseRotation } from "./logging.ts";

export type AuditConfig = {
  /** The log's file, or "-" for standard output. */
  readonly path: string;
  /** The policy file, if any. Its rules are loaded only when the audit log is opened. */
  readonly policy: RuleSource<AuditRule> | undefined;
  readonly isStrict: boolean;
  readonly rotation: LogRotation;
};

export function auditOf(values: FlagValues): Parsed<{ readonly audit?: AuditConfig }> {
  const path = logTargetOf(values.text("audit-log"));
  if (path === undefined) return { problem: "--audit-log is not a URL of a local file" };
  if (path === "") {
    const stray = ["audit-policy", "audit-strict", "audit-rotation-config-json"].find(
      (name) => !values.isDefault(name),
    );
    return stray === undefined ? { value: {} } : { problem: `--${stray} requires --audit-log` };
  }
  if (values.texts("log-outputs").some((output) => plainPath(logTargetOf(output) ?? "") === plainPath(path)))
    return { problem: "--audit-log must not be one of --log-outputs" };
  const rotation = parseRotation(values.text("audit-rotation-config-json"));
  if ("problem" in rotation) return { problem: `--audit-rotation-config-json: ${rotation.problem}` };
  const file = values.text("audit-policy");
  const policy = file === "" ? undefined : { file, loaded: { rules: [], notes: [] } };
  return { value: { audit: { path, policy, isStrict: values.isOn("audit-strict"), rotation: rotation.value } } };
}

/** Removes the parts of a path that change nothing, such as `./`. */
function plainPath(path: string): string {
  return path.replaceAll(/(?<=^|\/)\.\/+|(?<=\/)\/+/g, "");
}
