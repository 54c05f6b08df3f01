/** What an operator is told at the end of an export. */
import { idToHex } from "@quorate/base";
import { printable } from "@quorate/flags";
import { parseVersion } from "@quorate/machine";
import type { ExportRequest } from "./command.ts";
import type { Exported } from "./node-export.ts";
import { startCommand } from "./start-command.ts";

/** Ends in a newline. */
export function formatSummary({ dataDir, to }: ExportRequest, exported: Exported): string {
  const { member, memberCount, clusterId, version, revision, keys, behind } = exported;
  const agreed = version === undefined ? "which has not agreed on a version yet" : `version ${version}`;
  const figures: readonly (readonly [string, string | undefined])[] = [
    ["member", `${idToHex(member.id)}, ${member.name}, one of ${memberCount}`],
    ["cluster", `${idToHex(clusterId)}, ${agreed}`],
    ["revision", `${revision}`],
    ["keys", keys?.toString()],
    ["log", behind > 0 ? `${behind} entries more, which etcd applies at its start` : undefined],
  ];
  const lines = figures.flatMap(([name, value]) => (value === undefined ? [] : [`  ${name.padEnd(10)}${value}`]));
  const isSecure = [...member.peerUrls, ...member.clientUrls].some((url) => /^(https|unixs):/.test(url));
  return [
    ...[`exported ${dataDir} to ${to}`, ...lines].map(printable),
    "",
    `Only one of the two may run from now on. To go on with ${etcdOf(version)}${isSecure ? ", with the flags of its certificates besides" : ""}:`,
    "",
    startCommand(to, member),
    "",
  ].join("\n");
}

/** The release that may join such a cluster. */
function etcdOf(version: string | undefined): string {
  const parsed = parseVersion(version ?? "");
  return parsed === undefined ? "etcd" : `etcd ${parsed.major}.${parsed.minor}`;
}
