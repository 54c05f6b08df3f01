/** Parses the member list of a peer port, in the format of `formatMember`. */
import { type ClusterMember, newMember } from "./member.ts";

/** Undefined for an invalid list. Its ids are JSON numbers up to 2^64. */
export function parseMembers(json: string): ClusterMember[] | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json.replace(/"id":\s*(\d+)/g, '"id":"$1"'));
  } catch {
    return undefined;
  }
  if (!Array.isArray(parsed)) return undefined;
  const members: ClusterMember[] = [];
  for (const item of parsed as unknown[]) {
    if (typeof item !== "object" || item === null) return undefined;
    const { id, name, peerURLs, clientURLs, isLearner, isReplica } = item as Readonly<Record<string, unknown>>;
    if (typeof id !== "string" || !/^\d{1,20}$/.test(id)) return undefined;
    members.push(
      newMember({
        id: BigInt(id),
        name: typeof name === "string" ? name : "",
        peerUrls: texts(peerURLs),
        clientUrls: texts(clientURLs),
        isLearner: isLearner === true,
        isReplica: isReplica === true,
      }),
    );
  }
  return members;
}

function texts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((text): text is string => typeof text === "string") : [];
}
