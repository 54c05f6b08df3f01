/** `--endpoints-auto-sync-interval`: keeps the endpoints equal to the cluster's voting members. */
import { messageOf } from "@quorate/base";
import { type MemberUrl, parseEndpoints, textsOf } from "@quorate/flags";
import { ClusterService, type Member, newMemberListRequest } from "@quorate/proto";
import type { StructuredLogger } from "@quorate/telemetry";
import type { MemberClient } from "./member-client.ts";
import type { MemberPool } from "./node-member-pool.ts";

export type SyncDeps = {
  readonly members: MemberPool;
  readonly client: MemberClient;
  readonly logger: StructuredLogger;
};

const TIMEOUT_MS = 5_000;

/** Polls the member list for the life of the process. */
export function syncEndpoints(intervalMs: number, deps: SyncDeps): void {
  const again = (): void => void setTimeout(() => void sync(deps).finally(again), intervalMs).unref();
  again();
}

async function sync({ members, client, logger }: SyncDeps): Promise<void> {
  try {
    const request = newMemberListRequest({ linearizable: true });
    const list = await client.call(ClusterService.memberList, request, { timeoutMs: TIMEOUT_MS });
    const endpoints = list.members.flatMap(endpointsOf);
    const texts = textsOf(endpoints).sort();
    if (endpoints.length === 0 || texts.join() === textsOf(members.endpoints).sort().join()) return;
    members.use(endpoints);
    logger.info("the members changed", { endpoints: texts });
  } catch (error) {
    logger.warn("cannot read the member list; retrying", { error: messageOf(error) });
  }
}

/** Skips learners and members that have not started. */
function endpointsOf({ name, isLearner, clientURLs }: Member): readonly MemberUrl[] {
  if (name === "" || isLearner) return [];
  return clientURLs.flatMap((url) => {
    const parsed = parseEndpoints([url], false);
    return "value" in parsed ? parsed.value : [];
  });
}
