/** `--endpoints-auto-sync-interval`: the members that calls go to are those that the cluster has, learners apart. */
import { messageOf } from "@quorate/base";
import { type MemberUrl, parseEndpoints, textsOf } from "@quorate/flags";
import { ClusterService, type Member, newMemberListRequest } from "@quorate/proto";
import type { StructuredLogger } from "@quorate/telemetry";
import type { MemberClient } from "./member-client.ts";
import type { Members } from "./node-members.ts";

export type SyncDeps = {
  readonly members: Members;
  readonly client: MemberClient;
  readonly logger: StructuredLogger;
};

const TIMEOUT_MS = 5_000;

/** Reads the list again and again, as long as the process lives. */
export function syncEndpoints(intervalMs: number, deps: SyncDeps): void {
  const again = (): void => void setTimeout(() => void sync(deps).finally(again), intervalMs).unref();
  again();
}

async function sync({ members, client, logger }: SyncDeps): Promise<void> {
  try {
    const request = newMemberListRequest({ linearizable: true });
    const list = await client.ask(ClusterService.memberList, request, { timeoutMs: TIMEOUT_MS });
    const endpoints = list.members.flatMap(endpointsOf);
    const texts = textsOf(endpoints).sort();
    if (endpoints.length === 0 || texts.join() === textsOf(members.endpoints).sort().join()) return;
    members.use(endpoints);
    logger.info("the members changed", { endpoints: texts });
  } catch (error) {
    logger.warn("cannot read the list of members; it is tried again", { error: messageOf(error) });
  }
}

/** None of one that has not started, or has no vote. */
function endpointsOf({ name, isLearner, clientURLs }: Member): readonly MemberUrl[] {
  if (name === "" || isLearner) return [];
  return clientURLs.flatMap((url) => {
    const parsed = parseEndpoints([url], false);
    return "value" in parsed ? parsed.value : [];
  });
}
