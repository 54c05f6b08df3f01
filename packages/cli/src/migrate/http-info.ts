/** Parses the responses of a member's HTTP endpoints, for facts that gRPC does not report. */
import { redactCommandLine } from "@quorate/flags";

/** The number of words before the flags in a member's command line: `etcd`, or `node` and Quorate's script. */
const PROGRAM_WORDS = { etcd: 1, quorate: 2 } as const;

export function clusterVersionIn(versionBody: string): string | undefined {
  const version = fieldOf(versionBody, "etcdcluster");
  return typeof version === "string" ? version : undefined;
}

/** Reads the body of /debug/vars, and redacts the passwords that etcd shows there. */
export function flagsIn(variables: string, program: keyof typeof PROGRAM_WORDS): readonly string[] | undefined {
  const words = fieldOf(variables, "cmdline");
  if (!Array.isArray(words) || !words.every((word) => typeof word === "string")) return undefined;
  return redactCommandLine(words.slice(PROGRAM_WORDS[program]));
}

/** Reads the body of /v2/keys, in which an empty directory has no `nodes`. */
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
    // Not JSON: another program is listening there.
    return undefined;
  }
}
