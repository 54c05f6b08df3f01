/**
 * A member of the cluster, and its JSON form, which matches etcd's byte for byte. That JSON is used in the backend, in
 * the context of a configuration change, and in the member list that peers exchange. Ids go up to 2^64, so they are
 * never converted to JavaScript numbers.
 */
import { decodeUtf8 } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";

export type ClusterMember = {
  readonly id: bigint;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** A read replica is a learner that serves every request and is never promoted. */
  readonly isReplica?: boolean;
  /** The member publishes its name and client URLs when it first starts. Until then both are empty. */
  readonly name: string;
  readonly clientUrls: readonly string[];
};

/** Creates a member. Omitted fields get the values of a voter that has not started yet. */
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

/** Returns true if the member has started at least once, and so has published its name. */
export function isStarted(member: ClusterMember): boolean {
  return member.name !== "";
}

/**
 * Removes the read replicas from a list of members, but keeps this member (`ownId`) even if it is a replica. A member
 * must not wait for other replicas, or compare itself with them.
 */
export function withoutOtherReplicas(members: readonly ClusterMember[], ownId: bigint): ClusterMember[] {
  return members.filter(({ id, isReplica }) => isReplica !== true || id === ownId);
}

/** The contents of a configuration change's `context` field. */
export type ConfChangeContext = {
  readonly member: ClusterMember;
  /** True if the change promotes a learner to a voter. Only the id of `member` is used in that case. */
  readonly isPromote: boolean;
  /**
   * Set if the change adds a member in Quorate's own entry format, in which read replicas do not count towards the
   * limit on learners. See replica-format.ts.
   */
  readonly replicaFormat?: number;
};

/**
 * Formats a member as etcd's JSON.
 * @param isPromote Pass undefined to omit the field, as backend rows and bootstrap entries do.
 */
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

/** Parses the JSON of a member or of a configuration change's context. Returns undefined if it is invalid. */
export function decodeContext(bytes: Uint8Array): ConfChangeContext | undefined {
  const text = decodeUtf8(bytes);
  if (text === undefined) return undefined;
  let json: unknown;
  try {
    // Quote the id, so that JSON.parse does not round it. The pattern cannot match inside a JSON string, because the
    // quote after `id` would be escaped there.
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

/**
 * Returns a JSON value as a list of strings, or undefined if it is not one. Null or a missing value is an empty list.
 */
function urlsOf(value: unknown): readonly string[] | undefined {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) && value.every((url) => typeof url === "string") ? value : undefined;
}

function formatUrls(urls: readonly string[] | undefined): string {
  return urls === undefined ? "null" : `[${urls.map(formatString).join(",")}]`;
}

/** Quotes a string like Go's JSON encoder, which also escapes `<`, `>`, `&`, U+2028 and U+2029. */
function formatString(text: string): string {
  return JSON.stringify(text).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
