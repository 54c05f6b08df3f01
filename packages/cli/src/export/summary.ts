/** The summary printed after an export, with the command that starts etcd in the new directory. */
import { idToHex } from "@quorate/base";
import { isIp, parseUrls, printable, shellWord } from "@quorate/flags";
import { type ClusterMember, parseVersion } from "@quorate/machine";
import type { ExportRequest } from "./command.ts";
import type { Exported } from "./node-export.ts";

const PLACEHOLDER_URL = "http://ADDRESS";

/** Formats the summary of an export, including a final newline. */
export function formatSummary({ dataDir, to }: ExportRequest, exported: Exported): string {
  const { member, memberCount, clusterId, version, revision, keys, behind } = exported;
  const agreed = version === undefined ? "which has not agreed on a version yet" : `version ${version}`;
  const figures: readonly (readonly [string, string | undefined])[] = [
    ["member", `${idToHex(member.id)}, ${member.name}, one of ${memberCount}`],
    ["cluster", `${idToHex(clusterId)}, ${agreed}`],
    ["revision", `${revision}`],
    ["keys", keys?.toString()],
    ["log", behind > 0 ? `${behind} more entries, which etcd applies on start` : undefined],
  ];
  const lines = figures.flatMap(([name, value]) => (value === undefined ? [] : [`  ${name.padEnd(10)}${value}`]));
  const isSecure = [...member.peerUrls, ...member.clientUrls].some((url) => /^(https|unixs):/.test(url));
  const command = startCommand(to, member);
  const edits = [
    ...(isSecure ? ["add the TLS flags"] : []),
    ...(command.includes(PLACEHOLDER_URL) ? ["replace ADDRESS with the IP address to listen on"] : []),
  ];
  const advice = edits.length > 0 ? ` (${edits.join(", and ")})` : "";
  return [
    ...[`exported ${dataDir} to ${to}`, ...lines].map(printable),
    "",
    `Only one of the two may run from now on. To start ${etcdOf(version)}${advice}:`,
    "",
    command,
    "",
  ].join("\n");
}

/** The etcd release that can join a cluster of this version. */
function etcdOf(version: string | undefined): string {
  const parsed = parseVersion(version ?? "");
  return parsed === undefined ? "etcd" : `etcd ${parsed.major}.${parsed.minor}`;
}

/** Formats the command that starts etcd. Listen URLs are not stored, so they are derived from the advertised URLs. */
function startCommand(dataDir: string, { name, peerUrls, clientUrls }: ClusterMember): string {
  const flags: readonly (readonly [flag: string, value: string])[] = [
    ["--name", name],
    ["--data-dir", dataDir],
    ["--listen-peer-urls", listenUrls(peerUrls)],
    ["--listen-client-urls", listenUrls(clientUrls)],
    ["--advertise-client-urls", clientUrls.join(",")],
  ];
  const given = flags.filter(([, value]) => value !== "");
  return `etcd ${given.map(([flag, value]) => `${flag} ${shellWord(value)}`).join(" \\\n  ")}`;
}

/**
 * etcd binds only to IP addresses, so a host name must be replaced. Without TLS, 0.0.0.0 could open the member to a
 * network that it never listened on, so the user must fill in the address.
 */
function listenUrls(urls: readonly string[]): string {
  const parsed = parseUrls(urls.join(","));
  if ("problem" in parsed) return urls.join(",");
  return parsed.value
    .map(({ text, host, port, secure, socket }) =>
      socket !== undefined || host === "localhost" || isIp(host)
        ? text
        : `${secure ? "https://0.0.0.0" : PLACEHOLDER_URL}:${port}`,
    )
    .join(",");
}
