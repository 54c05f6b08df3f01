/** Runs the `control` package's safety checks for --force-new-cluster. The checks do not change the data. */
import { type StartError, silentLogger } from "@quorate/base";
import {
  checkForcedStart,
  checkRivals,
  type Force,
  forceClaimPath,
  type HistoryLabel,
  LEARNING,
  membersInLog,
} from "@quorate/control";
import { textsOf } from "@quorate/flags";
import type { DataDir } from "@quorate/storage";
import type { Config } from "../config/config.ts";
import { findEtcdBackend } from "../data-dir/node-etcd-data.ts";
import { readForcedIndex } from "../data-dir/node-forced-marker.ts";
import { readHistoryRecord } from "../data-dir/node-history-file.ts";
import type { Identity } from "./node-identity.ts";
import { type JoiningDeps, servingPeers } from "./node-joining.ts";

/**
 * A temporary listener on the peer port, which tells other members that this member is starting with
 * --force-new-cluster. Release it just before the member opens its real peer listeners.
 */
export type ForceClaim = { readonly release: () => Promise<void> };

const NO_CLAIM: ForceClaim = { release: () => Promise.resolve() };

/**
 * Checks that --force-new-cluster is safe. The data directory must be locked. Returns undefined without the flag.
 * @throws StartError `BadCluster`, `BadData`
 */
export async function verifyForcedStart(
  force: Exclude<Force, { readonly kind: "ignored" }>,
  options: Config,
  dir: DataDir,
  deps: JoiningDeps,
): Promise<ForceClaim | undefined> {
  if (force.kind === "off") return undefined;
  if (force.kind === "refused") throw force.error;
  if (force.kind === "unchecked") return NO_CLAIM;
  const { log } = force;
  const { memberId, clusterId } = log;
  const label = { clusterId, memberId, history: await readHistoryRecord(dir, silentLogger) };
  const ofEtcd = findEtcdBackend(dir)?.members ?? [];
  const otherUrls = [
    ...ofEtcd.flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls)),
    ...[...options.initialCluster].flatMap(([name, urls]) => (name === options.name ? [] : textsOf(urls))),
  ];
  const start = { label, log, otherUrls, forcedIndex: readForcedIndex(dir) };
  const { get } = deps.client;
  await verify((done) => checkForcedStart(start, get, done));
  const claim = await showClaim(options, label, deps);
  try {
    await verify((done) => checkRivals({ label, members: [...membersInLog(log), ...ofEtcd], get, after }, done));
  } catch (error) {
    await claim.release();
    throw error;
  }
  return claim;
}

/**
 * Warns that --force-new-cluster is ignored. As in etcd, the flag has no effect on a member without data.
 * @throws StartError `BadCluster` if this member would bootstrap an empty cluster while a peer is also starting with
 * --force-new-cluster.
 */
export async function verifyIgnoredFlag(
  options: Config,
  { first, peers }: Identity,
  { client: { get }, logger }: JoiningDeps,
): Promise<void> {
  if (first?.bootstrap !== undefined && !options.forceNewClusterIgnoreQuorum) {
    const label = { clusterId: first.clusterId, memberId: first.id, history: LEARNING };
    await verify((done) => checkRivals({ label, members: peers, get, after }, done));
  }
  logger.warn("ignoring --force-new-cluster: this member has started without data; remove the flag before a restart");
}

/**
 * Starts a timer that keeps the process alive. This early in the start there may be no open socket, and Node would
 * otherwise exit.
 */
function after(ms: number, wake: () => void): void {
  setTimeout(wake, ms);
}

function verify(check: (done: (refusal: StartError | undefined) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => check((refusal) => (refusal === undefined ? resolve() : reject(refusal))));
}

function showClaim(options: Config, { clusterId, memberId: id }: HistoryLabel, deps: JoiningDeps): Promise<ForceClaim> {
  const serve = (path: string): string | undefined => (path === forceClaimPath(clusterId, id) ? "" : undefined);
  return new Promise((resolve, reject) => {
    const untilReleased = (): Promise<void> =>
      new Promise((end) => {
        const release = (): Promise<void> => {
          end();
          return closed;
        };
        resolve({ release });
      });
    const closed = servingPeers(options, deps, { id, serve }, untilReleased);
    closed.catch(reject);
  });
}
