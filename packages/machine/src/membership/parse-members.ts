/** Parses the member list that a peer serves, in which each member has the format of `formatMember`. */
import { type ClusterMember, newMember } from "./member.ts";

/** Returns undefined for an invalid list. Ids go up to 2^64, so they are quoted before the JSON is parsed. */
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
