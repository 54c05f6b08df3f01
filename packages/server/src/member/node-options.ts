/** Derives the options of a server's components from its configuration. */
import { randomBytes } from "node:crypto";
import type { ServiceLimits } from "@quorate/api";
import { Prng } from "@quorate/base";
import { type MemberUrl, textsOf } from "@quorate/flags";
import { renewedTls, type TlsFiles, withTls13 } from "@quorate/http";
import { type MemberOptions, minLeaseTtl, requestTimeoutMs } from "@quorate/member";
import type { TlsOptions as PeerTls } from "@quorate/rafthttp";
import { createNodeDisk, type DataDir, dataDir, hasWal } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { processLimitBytes } from "@quorate/telemetry";
import { NodeSignedTokens } from "../auth/node-signed-tokens.ts";
import type { Config } from "../config/config.ts";
import { peerDialTimeoutMs } from "../peers/node-peer-client.ts";
import type { NodeMemberOptions } from "./node-member-parts.ts";

const SEED_BYTES = 16;
/** The largest share of its memory that a leader spends on entries for a lagging follower. */
const LOG_MEMORY_SHARE = 0.25;
/**
 * How many bytes of recent log entries stay in memory for the dashboard. With a higher limit, entries would live long
 * enough to reach V8's old generation, and only a full collection could free them.
 */
const RESIDENT_LOG_BYTES = 64 * 1024;
/** If the process is suspended, at most this many heartbeat intervals of that time count against lease TTLs. */
const CLOCK_STEP_HEARTBEATS = 3;
/** How often the remaining TTL of long leases is checkpointed, if the feature gate is on. */
const LEASE_CHECKPOINT_MS = 5 * 60_000;

export function lessorOptionsOf(config: Config): NodeMemberOptions["backend"]["lessor"] {
  const { electionTimeoutMs, heartbeatIntervalMs: tickMs, featureGates } = config;
  return {
    minTtlSeconds: minLeaseTtl({ electionTicks: Math.floor(electionTimeoutMs / tickMs), tickMs }),
    maxClockStepMs: CLOCK_STEP_HEARTBEATS * tickMs,
    checkpointIntervalMs: featureGates.LeaseCheckpoint ? LEASE_CHECKPOINT_MS : undefined,
    persistsCheckpoints: featureGates.LeaseCheckpointPersist,
  };
}

function autoCompactionOf({ autoCompaction }: Config): MemberOptions["autoCompaction"] {
  if (autoCompaction.mode !== "revision") return autoCompaction;
  return { mode: "revision", retention: autoCompaction.retentionRevisions };
}

export function clientUrls({ listenClientUrls, listenClientHttpUrls, listenMetricsUrls }: Config): MemberUrl[] {
  return [...listenClientUrls, ...listenClientHttpUrls, ...listenMetricsUrls];
}

export function dataDirOf({ dataDir: root, walDir }: Config): DataDir {
  const dir = dataDir(root);
  return walDir === undefined ? dir : { ...dir, wal: walDir };
}

export function peerTlsOf(
  config: Config,
  logger: StructuredLogger,
): (PeerTls & { readonly files?: TlsFiles | undefined }) | undefined {
  const { peerTls, peerSkipClientSanVerification: skipClientSanVerification } = config;
  const serverName = discoveryDomainOf(config);
  if (peerTls === undefined) return serverName === undefined ? undefined : { clientCertAuth: false, serverName };
  const { clientCertAuth, minVersion, maxVersion } = peerTls;
  const ciphers = withTls13(peerTls.ciphers);
  const { rules, files, ...renewed } = renewedTls(peerTls, logger, "peers");
  const verifiesNobody = peerTls.own !== undefined;
  const verifying = { clientCertAuth, skipClientSanVerification, verifiesNobody, rules, serverName };
  return { ...verifying, renewed, files, minVersion, maxVersion, ciphers };
}

/**
 * Returns the domain that peers' certificates must name, or undefined if there is no such requirement.
 *
 * The requirement protects a member that discovers its peers through DNS and has no CA file. A forged DNS record could
 * point to an attacker's host, and that host could have a valid public certificate. But the attacker cannot get a
 * certificate for the discovery domain.
 *
 * As in etcd, the requirement applies only to the first start. After a restart the members are already known.
 */
function discoveryDomainOf(config: Config): string | undefined {
  const { discovery, peerTls } = config;
  if (discovery?.kind !== "dns" || peerTls?.ca !== undefined) return undefined;
  return hasWal(createNodeDisk(), dataDirOf(config)) ? undefined : discovery.domain.replace(/\.$/, "");
}

function memberOptions(options: Config, id: bigint, logger: StructuredLogger): MemberOptions {
  return {
    id,
    name: options.name,
    clientUrls: textsOf(options.advertiseClientUrls),
    tickMs: options.heartbeatIntervalMs,
    electionTicks: Math.floor(options.electionTimeoutMs / options.heartbeatIntervalMs),
    preVote: options.preVote,
    snapshotCount: options.snapshotCount,
    snapshotCatchUpEntries: options.snapshotCatchupEntries,
    maxLogBytes: Math.floor(LOG_MEMORY_SHARE * processLimitBytes(options.memoryLimitBytes)),
    residentLogBytes: RESIDENT_LOG_BYTES,
    maxRequestBytes: options.maxRequestBytes,
    quotaBytes: options.quotaBackendBytes,
    backendBatchMs: options.backendBatchIntervalMs,
    backendDeferMs: options.backendDeferMs,
    backendBatchLimit: options.backendBatchLimit,
    autoCompaction: autoCompactionOf(options),
    compactionBatchRows: options.compactionBatchLimit,
    compactionPauseMs: options.compactionSleepIntervalMs,
    startedAtMs: Date.now(),
    random: new Prng(randomBytes(SEED_BYTES).toString("hex")),
    logger,
  };
}

/** Returns the options of a running member, as far as they follow from its flags. */
export function servedOptions(
  options: Config,
  id: bigint,
  version: string,
  logger: StructuredLogger,
): Omit<NodeMemberOptions, "peerTls" | "dir" | "backend"> {
  const member = { ...memberOptions(options, id, logger), version };
  const limits: ServiceLimits = {
    maxRequestBytes: options.maxRequestBytes,
    maxTxnOps: options.maxTxnOps,
    quotaBytes: options.quotaBackendBytes,
    watchProgressNotifyMs: options.watchProgressNotifyIntervalMs,
    strictReconfigCheck: options.strictReconfigCheck,
    requestTimeoutMs: requestTimeoutMs(member),
    electionTimeoutMs: options.electionTimeoutMs,
  };
  return {
    config: options,
    member,
    limits,
    signedTokens: options.auth.token.kind === "jwt" ? new NodeSignedTokens(options.auth.token) : undefined,
    version,
    peerUrls: textsOf(options.initialAdvertisePeerUrls),
    peerLimits: {
      dialTimeoutMs: peerDialTimeoutMs(options.electionTimeoutMs),
      readTimeoutMs: options.raftReadTimeoutMs,
      writeTimeoutMs: options.raftWriteTimeoutMs,
      // As in etcd, three missed heartbeats distinguish a broken stream from an idle one.
      linkHeartbeatMs: options.raftReadTimeoutMs / 3,
    },
  };
}
