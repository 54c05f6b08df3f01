/** Logs that a member has started, warms it up, and logs when it is ready. etcd's tools wait for those lines. */
import { idToHex, messageOf } from "@quorate/base";
import { describeHistory } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import type { NodeMember } from "../member/node-member-server.ts";
import { warmUp } from "./warm-up.ts";

const POLL_MS = 20;

/** Returns the timer that waits until the member is ready. */
export function announceStart(
  member: NodeMember,
  config: Config,
  logger: StructuredLogger,
  onReady: () => void,
): NodeJS.Timeout {
  const [id, cluster] = [{ "local-member-id": idToHex(member.memberId) }, { "cluster-id": idToHex(member.clusterId) }];
  const clientUrls = textsOf(config.advertiseClientUrls);
  logger.info("starting local member", {
    ...{ ...id, ...cluster, history: describeHistory(member.history.label.history) },
    "local-server-version": member.version,
    "initial-advertise-peer-urls": textsOf(config.initialAdvertisePeerUrls),
    "advertise-client-urls": clientUrls,
  });
  // A new member is ready only once it has the history ID, which clients use to detect a restore. A restarted member
  // does not wait for the ID. Getting the ID needs a quorum, but a restarted member may serve without a quorum.
  const awaitsHistory = !member.raft.isPublished;
  const timer = setInterval(() => {
    if (member.serving.isCatchingUp || !member.raft.isPublished || (awaitsHistory && member.history.isPending)) return;
    clearInterval(timer);
    const attributes = { "local-member-attributes": `{Name:${config.name} ClientURLs:[${clientUrls.join(" ")}]}` };
    logger.info("published local member to cluster through raft", { ...id, ...attributes, ...cluster });
    logger.info("ready to serve client requests");
    announceHealth(logger, true);
    onReady();
  }, POLL_MS);
  const work = warmUp();
  member.slice(() => work.next().done === true).catch((error) => logger.warn(`warming up failed: ${messageOf(error)}`));
  return timer;
}

/** Logs the status of grpc.health as etcd does. Testcontainers for Node waits for `"status":"SERVING"` in the log. */
export function announceHealth(logger: StructuredLogger, isServing: boolean): void {
  const line = "grpc service status changed";
  if (isServing) logger.info(line, { service: "", status: "SERVING" });
  else logger.warn(line, { service: "", status: "NOT_SERVING", reason: "defrag is active" });
}
