/**
 * The fixed words in which a member reports its lasting problems and its settings. Anybody may read them without a
 * login. Alerts and scripts depend on them, so the meaning of a word must never change.
 */

export const PROBLEM_KINDS = [
  "data_missing",
  "data_read_only",
  "inodes",
  "damage",
  "client_tls_files",
  "peer_tls_files",
  "limits_file",
  "audit_policy",
  "peer_url",
  "peer_revoked",
  "peer_address",
  "peer_name",
  "peer_lookup",
  "peer_duplicate",
  "clock",
  "defrag",
  "checkpoint",
  "etcd_copy",
  "history_file",
  "tracing",
  "client_memory",
  "slow_disk",
  "unclean_stops",
] as const;

export type ProblemKind = (typeof PROBLEM_KINDS)[number];

/** The settings in which all members should agree. */
export type SettingName =
  "quota" | "request" | "client_crl" | "peer_crl" | "token" | "cert_auth" | "compaction" | "heartbeat" | "election";
