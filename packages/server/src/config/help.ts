/** The output of a member's --help and --version. */

import { type Flag, formatHelp } from "@quorate/flags";
import type { FlagSpec } from "./flag-spec.ts";
import { FLAGS } from "./flags.ts";

const USAGE = [
  ["quorate [flags]", "Start a member."],
  ["quorate help", "List the client commands: get, put, watch, status and others."],
  ["quorate snapshot [restore FILE | status FILE]", "Restore a data directory from a snapshot, or inspect a snapshot."],
  ["quorate export --to DIR", "Convert a stopped member's data into a data directory for etcd."],
  ["quorate audit FILE...", "Search the audit logs of members by key, user or time."],
  ["quorate migrate check", "Check a running cluster, and print the commands that migrate it to Quorate or back."],
  ["quorate gateway start", "Forward TCP connections to the members of a cluster."],
  ["quorate grpc-proxy start", "Forward gRPC calls to the members of a cluster."],
  ["quorate --version", "Show the etcd version that this member reports, and its own."],
  ["quorate -h | --help", "Show this text. Each command has its own --help."],
  ["quorate --config-file PATH", "Read all settings from a YAML or JSON file, and ignore flags and the environment."],
] as const;

const NOTE = "Each flag can also be set by an environment variable: ETCD_DATA_DIR for --data-dir, and so on.";

export function helpText(): string {
  const sections = [...new Set(FLAGS.map(({ group }) => group))].map(
    (group) => [group, FLAGS.filter((spec) => spec.group === group).map(withSupport)] as const,
  );
  return formatHelp({ usage: USAGE, notes: [NOTE], sections }, "go");
}

function withSupport({ help, unsupported, noEffect, ...flag }: FlagSpec): Flag {
  const limit = unsupported === undefined ? "" : ` Only the default: ${unsupported}.`;
  const effect = noEffect === undefined ? "" : ` No effect: ${noEffect}.`;
  return { ...flag, help: `${help}${limit}${effect}` };
}

/** The version and platform of this program. */
export type Build = {
  /** Quorate's version. */
  readonly version: string;
  readonly node: string;
  /** The operating system and architecture under Go's names, such as linux and amd64. */
  readonly os: string;
  readonly arch: string;
};

/** Returns the output of --version, in etcd's four-line format, which scripts parse. */
export function versionText(advertiseVersion: string, { version, node, os, arch }: Build): string {
  return [
    `etcd Version: ${advertiseVersion}`,
    `Git SHA: none (Quorate ${version})`,
    `Go Version: none (Node.js ${node})`,
    `Go OS/Arch: ${os}/${arch}`,
    "",
  ].join("\n");
}
