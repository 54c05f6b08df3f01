/** The log settings of a member: outputs, level, format and rotation. */

import { type FlagValues, type Parsed, quote } from "@quorate/flags";
import { LOG_LEVELS, type LogLevel, type LogOptions, type LogRotation } from "@quorate/telemetry";
import { logTargetOf } from "./log-output.ts";

/** An error with the exit code that etcd has for it. */
export type Refusal = { readonly problem: string; readonly exitCode: 1 | 2 };

export function logOptions(values: FlagValues): Parsed<LogOptions> | Refusal {
  const logger = values.text("logger");
  if (logger !== "zap") return { problem: `unknown logger option ${quote(logger)}` };
  const outputs: string[] = [];
  for (const output of values.texts("log-outputs")) {
    const target = logTargetOf(output);
    if (target === undefined)
      return { problem: `--log-outputs: ${quote(output)} is not a URL of a local file, such as file:///var/log/q.log` };
    outputs.push(target);
  }
  if (outputs.length === 0 || outputs.includes("")) return { problem: "--log-outputs names no output" };
  if (outputs.length > 1 && outputs.includes("default")) {
    return { problem: 'multi logoutput for "default" is not supported yet' };
  }
  const rotation = rotationOf(values, outputs);
  if ("problem" in rotation) return rotation;
  const level = levelOf(values.text("log-level") || String(values.defaultOf("log-level")));
  if (level === undefined) return { problem: `unrecognized level: ${quote(values.text("log-level"))}`, exitCode: 2 };
  const format = values.text("log-format") || values.defaultOf("log-format");
  if (format !== "json" && format !== "console") {
    return { problem: `unknown log format: ${format}, supported values json, console` };
  }
  const options = { level, format, outputs: outputs.map((one) => (one === "default" ? "stderr" : one)) } as const;
  return { value: rotation.value === undefined ? options : { ...options, rotation: rotation.value } };
}

/** Accepts zap's spellings: any case, and dpanic. */
function levelOf(text: string): LogLevel | undefined {
  const word = text.toLowerCase();
  return word === "dpanic" ? "panic" : LOG_LEVELS.find((level) => level === word);
}

/** Returns the log rotation settings, or undefined if rotation is disabled. */
function rotationOf(values: FlagValues, outputs: readonly string[]): Parsed<LogRotation | undefined> {
  if (!values.isOn("enable-log-rotation")) return { value: undefined };
  const files = outputs.filter((one) => !["default", "stderr", "stdout"].includes(one));
  if (files.length > 1 || (files.length === 0 && outputs.length === 1)) {
    return { problem: "--log-outputs requires a single file path when --log-rotate-config-json is defined" };
  }
  return parseRotation(values.text("log-rotation-config-json"));
}

export function parseRotation(json: string): Parsed<LogRotation> {
  let settings: unknown;
  try {
    settings = JSON.parse(json);
  } catch {
    return { problem: "improperly formatted log rotation config: it is not JSON" };
  }
  const wrong = settingsProblem(settings);
  if (wrong !== undefined) return { problem: `invalid log rotation config: ${wrong}` };
  const given = settingsOf(settings);
  const count = (name: string): number => Number(given.get(name) ?? 0);
  return {
    value: {
      maxBytes: (count("maxsize") || DEFAULT_MEGABYTES) * MEGABYTE,
      maxAgeMs: count("maxage") * DAY_MS || Number.POSITIVE_INFINITY,
      maxBackups: count("maxbackups") || Number.POSITIVE_INFINITY,
      isLocalTime: given.get("localtime") === true,
      compresses: given.get("compress") === true,
    },
  };
}

/** As in Go's encoding/json: keys are case-insensitive, null is the same as absent, and unknown keys are ignored. */
function settingsOf(settings: unknown): ReadonlyMap<string, unknown> {
  const entries = Object.entries(settings ?? {}).filter(([, value]) => value !== null);
  return new Map(entries.map(([name, value]) => [name.toLowerCase(), value]));
}

function settingsProblem(settings: unknown): string | undefined {
  if (typeof settings !== "object" || Array.isArray(settings)) return "it must be an object";
  const given = settingsOf(settings);
  for (const name of ["maxsize", "maxage", "maxbackups"]) {
    const value = given.get(name) ?? 0;
    if (!Number.isSafeInteger(value) || Number(value) < 0) return `${name} must be a non-negative integer`;
  }
  return ["localtime", "compress"]
    .filter((name) => typeof (given.get(name) ?? false) !== "boolean")
    .map((name) => `${name} must be true or false`)[0];
}

const MEGABYTE = 1024 * 1024;
const DEFAULT_MEGABYTES = 100;
const DAY_MS = 86_400_000;
