/**
 * Reads a member's configuration from flags and the environment, or from a file instead of both. It depends only on its
 * arguments, so every rule can be tested without a process.
 */
import type { LimitRule } from "@quorate/api";
import { messageOf } from "@quorate/base";
import type { Environment, FlagValues, Parsed, TlsHost } from "@quorate/flags";
import type { RuleSet } from "../rules/rule-set.ts";
import type { AuthHost } from "./auth.ts";
import { buildConfig } from "./build-config.ts";
import type { Config } from "./config.ts";
import { applyEnvironment } from "./environment.ts";
import { parseConfigFile } from "./file/config-file.ts";
import { decodeText } from "./file/text-encoding.ts";
import type { ParseYaml } from "./file/tree.ts";
import { IGNORED_FLAGS, parseCommandLine } from "./flags.ts";
import { type Build, helpText, versionText } from "./help.ts";
import { type GivenFile, ignoredRestrictions } from "./ignored-restrictions.ts";
import { applyImageDefaults } from "./image-defaults.ts";
import type { Notice } from "./notice.ts";
import { startLine } from "./start-line.ts";

/** What reading the configuration needs from the host: its files, its address and its platform. */
export type ConfigHost = TlsHost &
  AuthHost & {
    /** Reads a whole file, or throws. */
    readonly readBytes: (path: string) => Uint8Array;
    readonly parseYaml: ParseYaml;
    readonly readLimits: (path: string) => Parsed<RuleSet<LimitRule>>;
    /** The IPv4 address of the default route's interface. Called only for members that listen on 0.0.0.0. */
    readonly defaultAddress: () => string | undefined;
    readonly build: Build;
  };

export type Reading =
  | {
      readonly kind: "run";
      readonly config: Config;
      readonly warnings: readonly Notice[];
      /** The log line with the effective configuration, given the etcd version that the member reports. */
      readonly startLine: (version: string) => Notice;
    }
  /** Text for standard output; exit code 0. */
  | { readonly kind: "print"; readonly text: string }
  /** Exit code 2 if the command line cannot be parsed, otherwise 1. */
  | { readonly kind: "refuse"; readonly message: string; readonly exitCode: 1 | 2 };

/** Subcommands of etcd's binary. */
const OTHER_PROGRAMS: ReadonlySet<string> = new Set(["gateway", "grpc-proxy"]);

export function readConfig(argv: readonly string[], env: Environment, host: ConfigHost): Reading {
  const line = parseCommandLine(argv);
  if (line.kind === "help") return { kind: "print", text: helpText() };
  if (line.kind === "problem") return { kind: "refuse", message: line.problem, exitCode: 2 };
  const [stray] = line.args;
  if (stray !== undefined) return refuse(strayText(stray));
  const notices: Notice[] = [];
  for (const name of line.given.keys()) {
    if (!IGNORED_FLAGS.has(name)) continue;
    notices.push({ level: "warn", line: "flag is no longer supported - ignoring", fields: { flag: name } });
  }
  const configFile = line.values.text("config-file") || env["ETCD_CONFIG_FILE"] || "";
  const file = configFile === "" ? undefined : fromFile(configFile, host, notices);
  const values = file === undefined ? fromFlags(line.values, env, notices) : valuesOf(file);
  // A mistake in the other settings does not keep --version from printing.
  const known = "value" in values ? values.value : line.values;
  const badDefault = applyImageDefaults(env, known, notices);
  if (line.values.isOn("version"))
    return { kind: "print", text: versionText(known.text("advertise-version"), host.build) };
  if ("problem" in values) return refuse(values.problem);
  if (badDefault !== undefined) return refuse(badDefault);
  const ignored = file !== undefined && "value" in file ? ignoredRestrictions(file.value, line.given, env) : [];
  if (ignored.length > 0) return refuse(ignored.join(". "));
  const built = buildConfig({ ...host, env, values: values.value, fromFile: configFile !== "", notices });
  if (!("problem" in built)) {
    const limits = limitsOf(values.value.text("limits"), host);
    if ("problem" in limits) return refuse(limits.problem);
    const config = { ...built.value, ...limits.value };
    return { kind: "run", config, warnings: notices, startLine: (version) => startLine(config, host.build, version) };
  }
  return { kind: "refuse", message: built.problem, exitCode: "exitCode" in built ? built.exitCode : 1 };
}

function valuesOf(file: Parsed<GivenFile>): Parsed<FlagValues> {
  return "problem" in file ? file : { value: file.value.values };
}

function limitsOf(file: string, host: ConfigHost): Parsed<Pick<Config, "limits">> {
  if (file === "") return { value: { limits: undefined } };
  const rules = host.readLimits(file);
  if ("problem" in rules) return { problem: `--limits: ${rules.problem}` };
  return { value: { limits: { file, loaded: rules.value } } };
}

function refuse(message: string): Reading {
  return { kind: "refuse", message, exitCode: 1 };
}

function strayText(word: string): string {
  return OTHER_PROGRAMS.has(word) ? `"${word}" is not part of this release` : `"${word}" is not a valid flag`;
}

function fromFlags(values: FlagValues, env: Environment, notices: Notice[]): Parsed<FlagValues> {
  const version = env["ETCD_VERSION"];
  if (version !== undefined && version !== "") {
    const fields = { key: "ETCD_VERSION", value: version };
    notices.push({ level: "warn", line: "cannot set special environment variable", fields });
  }
  return applyEnvironment(env, values, notices) ?? { value: values };
}

function fromFile(path: string, host: ConfigHost, notices: Notice[]): Parsed<GivenFile> {
  let bytes: Uint8Array;
  try {
    bytes = host.readBytes(path);
  } catch (error) {
    return { problem: `the configuration file cannot be read: ${messageOf(error)}` };
  }
  const text = decodeText(bytes);
  if ("problem" in text) return { problem: `${path}: ${text.problem}` };
  const file = parseConfigFile(text.value, path, host.parseYaml);
  if ("problem" in file) return file;
  const line =
    "loaded server configuration, other configuration command line flags and environment variables " +
    "will be ignored if provided";
  notices.push({ level: "info", line, fields: { path } });
  for (const { what, line: at } of file.value.remarks) {
    notices.push({
      level: "warn",
      line: `${what} in the configuration file has no effect`,
      fields: { path, line: at },
    });
  }
  return { value: { ...file.value, path } };
}
