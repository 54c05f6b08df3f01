/**
 * A member of the cluster and its JSON, byte for byte as Go writes it: rows of the backend, contexts of configuration
 * changes and the list that members give each other all hold it. Ids go up to 2^64 and never pass through a JavaScript
 * number.
 */
import { decodeUtf8, encodeUtf8 } from "@quorate/proto";

export type ClusterMember = {
  readonly id: bigint;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** A read replica is a learner that serves every request and is never promoted. */
  readonly isReplica?: boolean;
  /** What the member published of itself; empty until it has started. */
  readonly name: string;
  readonly clientUrls: readonly string[];
};

/** A member as it is known before it has started. */
export function newMember(init: Partial<ClusterMember> & { readonly id: bigint }): ClusterMember {
  return {
    id: init.id,
    peerUrls: init.peerUrls ?? [],
    isLearner: init.isLearner ?? false,
    ...(init.isReplica === true && { isReplica: true }),
    name: init.name ?? "",
    clientUrls: init.clientUrls ?? [],
  };
}

/** A member that has published its attributes. */
export function isStarted(member: ClusterMember): boolean {
  return member.name !== "";
}

/** Returns the members that `ownId` may wait for or compare itself with: all except the other read replicas. */
export function withoutOtherReplicas(members: readonly ClusterMember[], ownId: bigint): ClusterMember[] {
  return members.filter(({ id, isReplica }) => isReplica !== true || id === ownId);
}

/** What a configuration change says besides its type. */
export type ConfChangeContext = {
  readonly member: ClusterMember;
  /** The member is a learner that becomes a voter; nothing else of `member` but its id counts. */
  readonly isPromote: boolean;
  /** It is set for an addition in which replicas do not count as learners. See replica-format.ts. */
  readonly replicaFormat?: number;
};

/** @param isPromote undefined leaves the field out, as rows and bootstrap entries do. */
export function formatMember(member: ClusterMember, isPromote?: boolean): string {
  let text = `{"id":${member.id},"peerURLs":${formatUrls(isPromote === true ? undefined : member.peerUrls)}`;
  if (member.isLearner) text += ',"isLearner":true';
  if (member.isReplica === true) text += ',"isReplica":true';
  if (member.name !== "") text += `,"name":${formatString(member.name)}`;
  if (member.clientUrls.length > 0) text += `,"clientURLs":${formatUrls(member.clientUrls)}`;
  if (isPromote !== undefined) text += `,"isPromote":${isPromote}`;
  return `${text}}`;
}

export function encodeMember(member: ClusterMember): Uint8Array {
  return encodeUtf8(formatMember(member));
}

export function encodeContext({ member, isPromote, replicaFormat }: ConfChangeContext): Uint8Array {
  const text = formatMember(member, isPromote);
  return encodeUtf8(replicaFormat === undefined ? text : `${text.slice(0, -1)},"replicaFormat":${replicaFormat}}`);
}

/** The member and whether it is promoted, or undefined where the bytes say no such thing. */
export function decodeContext(bytes: Uint8Array): ConfChangeContext | undefined {
  const text = decodeUtf8(bytes);
  if (text === undefined) return undefined;
  let json: unknown;
  try {
    // Quotes ids before the parser can round them. Inside a JSON string the closing quote of "id" would be escaped.
    json = JSON.parse(text.replace(/"id"(\s*:\s*)(\d+)/g, '"id"$1"$2"'));
  } catch {
    return undefined;
  }
  if (typeof json !== "object" || json === null) return undefined;
  const fields = json as Readonly<Record<string, unknown>>;
  const id = fields["id"] ?? "0";
  const peerUrls = urlsOf(fields["peerURLs"]);
  const clientUrls = urlsOf(fields["clientURLs"]);
  const name = fields["name"] ?? "";
  if (typeof id !== "string" || !/^\d{1,20}$/.test(id) || BigInt(id) > 0xffff_ffff_ffff_ffffn) return undefined;
  if (peerUrls === undefined || clientUrls === undefined || typeof name !== "string") return undefined;
  const member = { id: BigInt(id), peerUrls, isLearner: fields["isLearner"] === true, name, clientUrls };
  const { isPromote, isReplica, replicaFormat } = fields;
  if (typeof replicaFormat !== "number") return { member, isPromote: isPromote === true };
  return { member: newMember({ ...member, isReplica: isReplica === true }), isPromote: false, replicaFormat };
}

/** A list of strings; null and nothing are empty. Undefined for anything else. */
function urlsOf(value: unknown): readonly string[] | undefined {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) && value.every((url) => typeof url === "string") ? value : undefined;
}

function formatUrls(urls: readonly string[] | undefined): string {
  return urls === undefined ? "null" : `[${urls.map(formatString).join(",")}]`;
}

/** Go's encoder escapes what would be special in HTML and in old JavaScript. */
function formatString(text: string): string {
  return JSON.stringify(text).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
