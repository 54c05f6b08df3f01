/**
 * Describes the settings in which all members should agree, so that an observer can compare them. Anybody may read the
 * result, so it must reveal nothing about a secret.
 */
import { createHash, createPublicKey } from "node:crypto";
import { isReplica } from "@quorate/api";
import type { SettingName } from "@quorate/base";
import { formatGoDuration } from "@quorate/flags";
import type { TlsFiles } from "@quorate/http";
import type { SettingReport } from "@quorate/proto";
import type { RevokedSerials } from "@quorate/tls";
import type { AuthTokenKind } from "../../config/auth.ts";
import type { AutoCompaction, Config } from "../../config/config.ts";
import type { NodeMember } from "../../member/node-member-server.ts";

/** Each revocation list is described once, because it may be long. */
const described = new WeakMap<RevokedSerials, string>();

/** Returns a function that lists the current settings, without those that have no effect on this member. */
export function settingsSampler(
  member: NodeMember,
  config: Config,
  files: Readonly<Record<"client" | "peer", TlsFiles | undefined>>,
): () => SettingReport[] {
  const { quotaBackendBytes, maxRequestBytes, auth, clientTls, peerTls, autoCompaction } = config;
  const token = describeTokens(auth.token);
  const quota = Number.isFinite(quotaBackendBytes) ? `${quotaBackendBytes}` : "none";
  return () => {
    const values: Record<SettingName, string | undefined> = {
      quota: isReplica(member) ? undefined : quota,
      request: `${maxRequestBytes}`,
      client_crl: clientTls?.clientCertAuth ? describeRevoked(files.client?.revoked()) : undefined,
      peer_crl: peerTls?.clientCertAuth ? describeRevoked(files.peer?.revoked()) : undefined,
      token,
      // A read replica may serve other clients than the voters do, and it never leads.
      cert_auth: isReplica(member) || clientTls === undefined ? undefined : `${auth.takesCommonNames}`,
      compaction: isReplica(member) ? undefined : describeCompaction(autoCompaction),
      heartbeat: isReplica(member) ? undefined : `${config.heartbeatIntervalMs}`,
      election: isReplica(member) ? undefined : `${config.electionTimeoutMs}`,
    };
    return Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
  };
}

function describeCompaction(compaction: AutoCompaction): string {
  if (compaction.mode === "off") return "off";
  if (compaction.mode === "periodic") return formatGoDuration(compaction.retentionMs);
  return `${compaction.retentionRevisions} revisions`;
}

export function describeTokens(tokens: AuthTokenKind): string {
  if (tokens.kind === "simple") return "simple";
  const { signMethod, publicKey, privateKey = "" } = tokens;
  // These methods have only a shared secret. Its hash would let anybody test guesses.
  if (signMethod.startsWith("HS")) return signMethod;
  // A JWK is the same for all encodings of a key.
  const key = JSON.stringify(createPublicKey(publicKey || privateKey).export({ format: "jwk" }));
  return `${signMethod} key ${createHash("sha256").update(key).digest("hex").slice(0, 8)}`;
}

/** Lists with the same serial numbers get the same description, whatever their order, dates and signatures. */
export function describeRevoked(serials: RevokedSerials | undefined): string {
  if (serials === undefined || serials.size === 0) return "0 revoked";
  return described.getOrInsertComputed(serials, () => `${serials.size} revoked (${checksumOf(serials).toString(16)})`);
}

/** Adds up the FNV-1a hashes of the serial numbers, which needs neither sorting nor memory. */
function checksumOf(serials: RevokedSerials): number {
  let sum = 0;
  for (const serial of serials) {
    let hash = 0x811c9dc5;
    for (let i = 0; i < serial.length; i++) hash = Math.imul(hash ^ serial.charCodeAt(i), 0x01000193);
    sum = (sum + (hash ^ (hash >>> 15))) >>> 0;
  }
  return sum;
}
