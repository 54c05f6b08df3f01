/** Keeps the endpoints in line with the cluster's voters, and with its read replicas if the client prefers them. */
import type { MemberUrl } from "@quorate/base";
import { ClusterService, type Member } from "@quorate/proto";
import type { ClientError } from "../errors.ts";
import type { Rpc } from "../rpc.ts";
import { attempt, delay, operationOf, perform, race, type Task } from "../task.ts";
import type { EndpointPool } from "./pool.ts";
import { clientUrlsOf, isSameAddress, parseEndpoint } from "./urls.ts";

export type SyncOptions = {
  readonly intervalMs: number;
  /**
   * `replace` uses the members' advertised URLs instead of the configured endpoints.
   *
   * `extend` adds the advertised URLs to the configured endpoints, provided that the two lists overlap. Without an
   * overlap, the client is behind a proxy or a port mapping. The advertised URLs may then be unreachable, or lead to
   * another server.
   */
  readonly mode: "replace" | "extend";
  /** Called after each round, with the error if the member list could not be read. */
  readonly onSynced?: ((error: ClientError | undefined) => void) | undefined;
};

export function* syncEndpoints(
  rpc: Rpc,
  pool: EndpointPool,
  configured: readonly string[],
  { intervalMs, mode, onSynced }: SyncOptions,
): Task<never> {
  const seeds = configured.map(parseEndpoint);
  const isTls = seeds.every(({ secure }) => secure);
  let isDirect = false;
  const isSeed = (url: MemberUrl): boolean => seeds.some((seed) => isSameAddress(seed, url));
  // A client that was given only TLS endpoints never falls back to plain text.
  const isAllowed = ({ secure }: MemberUrl): boolean => secure || !isTls;
  const urlsOf = (members: readonly Member[]): string[] => {
    const voters = clientUrlsOf(members, false).filter(isAllowed);
    const replicas = clientUrlsOf(members, true).filter(isAllowed);
    // If the user has configured particular replicas, no other replicas are added, because they may be far away.
    const namesReplica = replicas.some(isSeed);
    const advertised = [...voters, ...(pool.preferReplicas && !namesReplica ? replicas : replicas.filter(isSeed))];
    isDirect ||= (pool.preferReplicas ? advertised : voters).some(isSeed);
    const staysAtReplicas = !isDirect && (namesReplica || pool.statuses.every(({ isReplica }) => isReplica));
    if (mode === "replace" && !staysAtReplicas) return advertised.map(({ text }) => text);
    return isDirect ? [...configured, ...advertised.filter((url) => !isSeed(url)).map(({ text }) => text)] : [];
  };
  for (;;) {
    const result = yield* attempt(rpc.call(ClusterService.memberList, { linearizable: true }, { isBackground: true }));
    // If the member list cannot be read, all known members may have been replaced, so add the configured endpoints
    // again. If the endpoints belong to different clusters, keep only the configured endpoints.
    const kept = result.error?.code === "ClusterMismatch" ? [] : pool.statuses.map(({ url }) => url);
    const urls = result.error === undefined ? urlsOf(result.value.members) : [...kept, ...configured];
    if (urls.length > 0) pool.use(urls);
    onSynced?.(result.error);
    yield* perform(race(delay(rpc.host, intervalMs), operationOf(nextMismatch(rpc))));
  }
}

function* nextMismatch({ history }: Rpc): Task<undefined> {
  do yield* perform(history.doubted);
  while (history.mismatch === undefined);
}
