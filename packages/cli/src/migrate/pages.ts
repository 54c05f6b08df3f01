/** What the pages of a member say that no call does. Texts in, observations out. */
import { redactCommandLine } from "@quorate/flags";

/** Only Quorate has metrics that begin so. */
const OURS = /^quorate_/m;
const QUOTA = /^etcd_server_quota_backend_bytes (\S+)$/m;
/** In front of a member's flags: the program, and for Quorate Node's too. */
const PROGRAM_WORDS = { etcd: 1, quorate: 2 } as const;

export function clusterVersionIn(versionPage: string): string | undefined {
  const version = fieldOf(versionPage, "etcdcluster");
  return typeof version === "string" ? version : undefined;
}

/** @param metrics of /metrics */
export function isQuorate(metrics: string): boolean {
  return OURS.test(metrics);
}

export function quotaIn(metrics: string): number | undefined {
  const bytes = Number(QUOTA.exec(metrics)?.[1]);
  return Number.isFinite(bytes) ? bytes : undefined;
}

/** Without passwords, which etcd shows there. @param variables of /debug/vars */
export function flagsIn(variables: string, program: keyof typeof PROGRAM_WORDS): readonly string[] | undefined {
  const words = fieldOf(variables, "cmdline");
  if (!Array.isArray(words) || !words.every((word) => typeof word === "string")) return undefined;
  return redactCommandLine(words.slice(PROGRAM_WORDS[program]));
}

/** @param keys the answer to /v2/keys: of a folder without keys it has no nodes. */
export function hasV2Keys(keys: string): boolean {
  const node = fieldOf(keys, "node");
  return typeof node === "object" && node !== null && "nodes" in node;
}

function fieldOf(json: string, name: string): unknown {
  try {
    const value: unknown = JSON.parse(json);
    return typeof value === "object" && value !== null
      ? Object.entries(value).find(([key]) => key === name)?.[1]
      : undefined;
  } catch {
    // Somebody else answers there.
    return undefined;
  }
}
