/**
 * Asks the other members whether they support read replicas. This check runs before a membership change in Quorate's
 * own format is proposed.
 */
import { idToHex, latin1FromBytes, StatusCode } from "@quorate/base";
import { type ClusterMember, REPLICA_FORMAT } from "@quorate/machine";
import type { Status } from "../call/statuses.ts";
import type { EtcdServer, PeerResponse } from "../etcd-server.ts";

/** This text in a refusal tells a joining member that retrying will not help. */
export const NO_REPLICA_SUPPORT = "does not support read replicas";

type Support = "supported" | "unsupported" | "unknown";
type Reply = { readonly member: ClusterMember; readonly support: Support };

/** Calls back once, with the reason to refuse the change or with undefined. Replicas are not asked. */
export function checkReplicaSupport(server: EtcdServer, done: (refusal: Status | undefined) => void): void {
  const { cluster } = server.machine.parts;
  const asked = cluster.list().filter(({ isReplica }) => isReplica !== true);
  const replies: Reply[] = [];
  for (const member of asked) {
    const replied = (support: Support): void => {
      if (replies.push({ member, support }) === asked.length) done(refusalOf(replies, cluster.replicaCount > 0));
    };
    if (member.id === server.memberId) replied("supported");
    else if (server.requestStatus === undefined) replied("unknown");
    else server.requestStatus(member.id, (response) => replied(supportIn(response)));
  }
}

/**
 * Before the first replica is added, every member must confirm its support. Later a majority of the voters is enough,
 * so that a member can be replaced while another is down.
 */
function refusalOf(replies: readonly Reply[], hasReplicas: boolean): Status | undefined {
  const old = replies.find(({ support }) => support === "unsupported");
  if (old !== undefined) {
    const remedy = hasReplicas ? "upgrade it, or remove the replicas" : "upgrade it first";
    const message = `quorate: ${describe(old.member)} ${NO_REPLICA_SUPPORT}: ${remedy}`;
    return { code: StatusCode.FailedPrecondition, message };
  }
  const silent = replies.find(({ support }) => support === "unknown");
  const voters = replies.filter(({ member }) => !member.isLearner);
  const hasMajority = 2 * voters.filter(({ support }) => support === "supported").length > voters.length;
  if (silent === undefined || (hasReplicas && hasMajority)) return undefined;
  const message = `quorate: ${describe(silent.member)} must confirm that it supports read replicas, but does not respond`;
  return { code: StatusCode.FailedPrecondition, message };
}

function supportIn(response: PeerResponse | undefined): Support {
  if (response?.status === 404) return "unsupported";
  if (response?.status !== 200) return "unknown";
  try {
    const { replicaFormat } = JSON.parse(latin1FromBytes(response.body)) as Record<string, unknown>;
    return typeof replicaFormat === "number" && replicaFormat >= REPLICA_FORMAT ? "supported" : "unsupported";
  } catch {
    return "unknown";
  }
}

function describe({ id, name }: ClusterMember): string {
  return `member ${idToHex(id)}${name === "" ? "" : ` (${name})`}`;
}
