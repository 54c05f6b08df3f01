/** Finds members: by the name or id that a user gives, and at an endpoint. */
import { idFromHex, idToHex, messageOf, parseMemberUrl } from "@quorate/base";
import { type Client, ClientError, type Member, type MemberStatus } from "@quorate/client";
import { quote } from "@quorate/flags";
import { EXIT, Failure, hasCode, usageError } from "../failure.ts";

/** A client for one endpoint. `down` fires when a connection attempt fails, so calls need not wait for a timeout. */
export type Direct = { readonly client: Client; readonly down: AbortSignal };
export type Located = { readonly url: string; readonly status: MemberStatus };

export function memberLabel({ name, id }: Member): string {
  return name === "" ? idToHex(id) : `${name} (${idToHex(id)})`;
}

export function findMember(members: readonly Member[], word: string): Member {
  const found = members.filter(({ id, name }) => id === idFromHex(word) || (name === word && word !== ""));
  if (found.length === 1) return found[0]!;
  if (found.length > 1) throw usageError(`${quote(word)} is ambiguous: ${found.map(memberLabel).join(", ")}`);
  throw usageError(`there is no member ${quote(word)}; the members are ${members.map(memberLabel).join(", ")}`);
}

/**
 * Returns the member's usable client URLs. If the user gave only TLS endpoints, URLs without TLS are left out, so that
 * the auth token is never sent in plain text.
 */
export function advertisedUrls(db: Client, { clientUrls }: Pick<Member, "clientUrls">): string[] {
  const isSecure = (url: string): boolean => /^(https|unixs):/.test(url);
  const needsTls = db.endpoints.every(({ url }) => isSecure(url));
  return clientUrls.filter((url) => "value" in parseMemberUrl(url) && (isSecure(url) || !needsTls));
}

export function direct(db: Client, url: string): Direct {
  const down = new AbortController();
  const client = db.at(url, {
    onEndpointChange: ({ state, problem }) => state === "down" && down.abort(new ClientError("Unavailable", problem)),
  });
  return { client, down: down.signal };
}

export function statusOf({ client, down }: Direct): Promise<MemberStatus> {
  return client.maintenance.status({ signal: down }).catch((error: unknown) => {
    if (hasCode(error, "Aborted")) throw down.reason;
    const isSilent = client.endpoints.every(({ state }) => state !== "ready");
    throw isSilent ? new ClientError("Unavailable", "it does not respond") : error;
  });
}

export function statusAt(db: Client, url: string): Promise<MemberStatus> {
  return firstOf(db, [url], () => undefined).then(({ status }) => status);
}

/**
 * Returns a healthy endpoint from the user's list, or undefined if there is none. An endpoint is healthy if its member
 * has a leader, and is either a voter or a read replica.
 * @param except the ID of a member to exclude.
 */
export function healthyEndpoint(db: Client, except?: bigint): Promise<string | undefined> {
  const objection = ({ isLearner, isReplica, leader, memberId }: MemberStatus): string | undefined =>
    (isLearner && !isReplica) || leader === undefined || memberId === except ? "it is not suitable" : undefined;
  return firstOf(db, givenUrls(db), objection).then(
    ({ url }) => url,
    () => undefined,
  );
}

/**
 * Finds a URL at which `member` responds. The advertised URLs are tried first, but behind a port mapping they may be
 * unreachable or lead to another member. The user's endpoints are only the fallback, because they may be load
 * balancers, which could send the next call to a different member.
 */
export async function locate(db: Client, member: Member): Promise<Located> {
  const objection = ({ memberId }: MemberStatus): string | undefined =>
    memberId === member.id ? undefined : `member ${idToHex(memberId)} responds there`;
  try {
    return await firstOf(db, advertisedUrls(db, member), objection);
  } catch (error) {
    return firstOf(db, givenUrls(db), objection).catch(() => {
      if (error instanceof ClientError) throw error;
      throw new Failure(`cannot reach ${memberLabel(member)}: ${messageOf(error)}`, EXIT.unavailable);
    });
  }
}

export function givenUrls(db: Client): string[] {
  return db.endpoints.map(({ url }) => url);
}

/** Asks all URLs for their status, and returns the first response for which `objection` returns undefined. */
async function firstOf(
  db: Client,
  urls: readonly string[],
  objection: (status: MemberStatus) => string | undefined,
): Promise<Located> {
  const clients = urls.map((url) => direct(db, url));
  const ask = async (url: string, i: number): Promise<Located> => {
    const status = await statusOf(clients[i]!).catch((error: unknown) => {
      throw hasCode(error, "Unavailable") ? new Failure(`${url}: ${error.message}`, EXIT.unavailable) : error;
    });
    const why = objection(status);
    if (why !== undefined) throw new Failure(`${url}: ${why}`);
    return { url, status };
  };
  try {
    return await Promise.any(urls.map(ask));
  } catch (error) {
    throw (error as AggregateError).errors[0] ?? new Failure("it has no usable client URL");
  } finally {
    await Promise.all(clients.map(({ client }) => client.close({ force: true })));
  }
}

/** Runs `work` with a client for `url`, or with `db` if there is no URL. */
export async function via<T>(db: Client, url: string | undefined, work: (client: Client) => Promise<T>): Promise<T> {
  if (url === undefined) return work(db);
  const client = db.at(url);
  try {
    return await work(client);
  } finally {
    await client.close({ force: true });
  }
}

/** Transfers leadership to the member whose name or ID is `word`, unless that member is already the leader. */
export async function transferLeadership(db: Client, word: string): Promise<Record<"from" | "to", Member>> {
  const members = await db.cluster.members();
  const to = findMember(members, word);
  if (to.isReplica) throw usageError(`${memberLabel(to)} is a read replica, which cannot lead`);
  if (to.isLearner) throw usageError(`${memberLabel(to)} is a learner: promote it first`);
  const { leader } = await db.maintenance.status({ endpoint: await healthyEndpoint(db) });
  const from = members.find(({ id }) => id === leader);
  if (from === undefined) throw new Failure("the cluster has no leader", EXIT.unavailable);
  if (from === to) return { from, to };
  // A leader accepts no writes during a transfer, so first check that the target is reachable.
  await locate(db, to);
  await via(db, (await locate(db, from)).url, (client) => client.maintenance.moveLeader(to.id));
  return { from, to };
}
