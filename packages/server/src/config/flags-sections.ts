/**
 * The flags that have no `Config` field of their own. Most of them are combined into a section of `Config`, such as
 * `log` or `peerTls`. The rest are flags that etcd has removed. If a flag is unsupported, its row gives the reason.
 */
import { isOnByDefault, OLD_GATE_FLAGS } from "./feature-gates.ts";
import type { FlagRow } from "./flag-spec.ts";

const NO_V2 = "the v2 API is not served";
const NO_V2_PROXY = "the v2 proxy is not part of Quorate";
const NO_V2_DISCOVERY =
  "the v2 discovery service is not part of Quorate; use --discovery-token and --discovery-endpoints";
const NO_CLIENT = "the server never connects to its own client port";

const CLIENT = "discovery-config/client";
const C = "client-transport-security";
const P = "peer-transport-security";

export const JOIN: readonly FlagRow[] = [
  ["join", "strings", "", "Client endpoints of the cluster to join, if this member has no data."],
  ["replace", "bool", "false", "With --join, first remove the dead member of the same name."],
  ["replica", "bool", "false", "With --join, join as a read replica, which serves clients but never votes."],
  ["rejoin-token", "string", "", "With --join, a removed member joins again once this text has changed."],
  ["join-learner-timeout", "duration", "2m0s", "With --join, remove the learner of a join that is dead for this long."],
  ["join-user", "string", "", "User with the root role, for --join."],
  ["join-password", "string", "", "Password of --join-user. Prefer ETCD_JOIN_PASSWORD, which ps does not show."],
  ["join-cacert", "string", "", "CA of the endpoints of --join."],
  ["join-cert", "string", "", "Client certificate for --join."],
  ["join-key", "string", "", "Key of --join-cert."],
  [
    "restore-from",
    "string",
    "",
    "Backup to restore if all initial members are empty: a folder or s3://BUCKET/PREFIX. With http://HOST:PORT of `backup run`, they wait if it has data.",
  ],
  ["restore-required", "bool", "false", "If --restore-from has no backup, wait instead of starting an empty cluster."],
  ["restore-history", "string", "", "Series that --restore-from restores if two clusters have written to the backup."],
  ["restore-identity", "string", "", "File with the age identity that decrypts the backup of --restore-from."],
];

export const DISCOVERY: readonly FlagRow[] = [
  [
    "discovery-token",
    "string",
    "",
    "Token of the new cluster at the discovery service.",
    { file: "discovery-config/token" },
  ],
  [
    "discovery-endpoints",
    "strings",
    "",
    "Endpoints of the cluster that serves as the discovery service.",
    { file: `${CLIENT}/endpoints` },
  ],
  ["discovery-dial-timeout", "duration", "2s", "Discovery dial timeout.", { file: `${CLIENT}/dial-timeout` }],
  ["discovery-request-timeout", "duration", "5s", "Discovery request timeout.", { file: `${CLIENT}/request-timeout` }],
  ["discovery-keepalive-time", "duration", "2s", "Discovery ping interval.", { file: `${CLIENT}/keepalive-time` }],
  ["discovery-keepalive-timeout", "duration", "6s", "Discovery ping timeout.", { file: `${CLIENT}/keepalive-timeout` }],
  [
    "discovery-insecure-transport",
    "bool",
    "true",
    "Connect to the discovery service without TLS.",
    { file: `${CLIENT}/secure/insecure-transport` },
  ],
  [
    "discovery-insecure-skip-tls-verify",
    "bool",
    "false",
    "Do not verify the discovery service's certificate.",
    { file: `${CLIENT}/secure/insecure-skip-tls-verify` },
  ],
  ["discovery-cert", "string", "", "Client certificate for discovery.", { file: `${CLIENT}/secure/cert` }],
  ["discovery-key", "string", "", "Key of --discovery-cert.", { file: `${CLIENT}/secure/key` }],
  ["discovery-cacert", "string", "", "CA of the discovery service.", { file: `${CLIENT}/secure/cacert` }],
  ["discovery-user", "string", "", "User name for discovery.", { file: `${CLIENT}/auth/username` }],
  ["discovery-password", "string", "", "Password for discovery.", { file: `${CLIENT}/auth/password` }],
  [
    "discovery-fallback",
    "choice",
    "exit",
    "What to do when discovery fails.",
    { choices: ["exit", "proxy"], file: "none", unsupported: "the v2 proxy is not part of Quorate" },
  ],
];

export const TLS: readonly FlagRow[] = [
  ["cert-file", "string", "", "Server certificate for client connections, a PEM file.", { file: `${C}/cert-file` }],
  ["key-file", "string", "", "Key of --cert-file.", { file: `${C}/key-file` }],
  [
    "client-cert-auth",
    "bool",
    "false",
    "Require client certificates; needs --trusted-ca-file.",
    { file: `${C}/client-cert-auth` },
  ],
  [
    "client-cert-file",
    "string",
    "",
    "Certificate for connections that the server makes as a client.",
    { file: `${C}/client-cert-file`, noEffect: NO_CLIENT },
  ],
  [
    "client-key-file",
    "string",
    "",
    "Key of --client-cert-file.",
    { file: `${C}/client-key-file`, noEffect: NO_CLIENT },
  ],
  ["client-crl-file", "string", "", "Revocation list for client certificates, PEM or DER.", { file: `${C}/crl-file` }],
  [
    "client-cert-allowed-cn",
    "strings",
    "",
    "Common names; a client certificate must have one of them. etcd has this setting only in the file.",
    { file: `${C}/allowed-cn` },
  ],
  [
    "client-cert-allowed-hostname",
    "strings",
    "",
    "Host names and addresses; a client certificate must match one of them.",
    { file: `${C}/allowed-hostname` },
  ],
  ["trusted-ca-file", "string", "", "Trusted CA for client certificates.", { file: `${C}/trusted-ca-file` }],
  [
    "auto-tls",
    "bool",
    "false",
    "Generate a self-signed certificate if --cert-file is not set; clients are not verified.",
    { file: `${C}/auto-tls` },
  ],
  ["peer-cert-file", "string", "", "Certificate for peer connections, a PEM file.", { file: `${P}/cert-file` }],
  ["peer-key-file", "string", "", "Key of --peer-cert-file.", { file: `${P}/key-file` }],
  [
    "peer-client-cert-auth",
    "bool",
    "false",
    "Require peer certificates; needs --peer-trusted-ca-file.",
    { file: `${P}/client-cert-auth` },
  ],
  ["peer-client-cert-file", "string", "", "Certificate for dialing peers.", { file: `${P}/client-cert-file` }],
  ["peer-client-key-file", "string", "", "Key of --peer-client-cert-file.", { file: `${P}/client-key-file` }],
  ["peer-trusted-ca-file", "string", "", "Trusted CA for peer certificates.", { file: `${P}/trusted-ca-file` }],
  [
    "peer-cert-allowed-cn",
    "strings",
    "",
    "Common names; a peer's certificate must have one of them.",
    { file: `${P}/allowed-cn` },
  ],
  [
    "peer-cert-allowed-hostname",
    "strings",
    "",
    "Host names and addresses; a peer certificate must match one of them.",
    { file: `${P}/allowed-hostname` },
  ],
  [
    "peer-auto-tls",
    "bool",
    "false",
    "Generate a self-signed certificate if --peer-cert-file is not set; peers are not verified.",
    { file: `${P}/auto-tls` },
  ],
  ["peer-crl-file", "string", "", "Revocation list for peer certificates, PEM or DER.", { file: `${P}/crl-file` }],
  [
    "peer-skip-client-san-verification",
    "bool",
    "false",
    "Do not compare a peer's address with its certificate.",
    { file: `${P}/skip-client-san-verification`, experimental: true },
  ],
  ["self-signed-cert-validity", "uint", "1", "Validity of self-signed certificates in years."],
  ["cipher-suites", "strings", "", "TLS 1.2 cipher suites, by Go's names."],
  ["tls-min-version", "word", "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3."],
  ["tls-max-version", "word", "", "Maximum TLS version: TLS1.2 or TLS1.3."],
];

export const AUTH: readonly FlagRow[] = [
  [
    "auth-token",
    "string",
    "simple",
    "Token type: simple, or jwt,sign-method=RS256,pub-key=PATH,priv-key=PATH,ttl=10m.",
  ],
  ["bcrypt-cost", "uint", "10", "Cost of hashing a password, from 4 to 31."],
  ["auth-token-ttl", "uint", "300", "Seconds after which an unused simple token expires."],
];

export const LOGGING: readonly FlagRow[] = [
  ["logger", "word", "zap", "Log line style; only zap is supported."],
  ["log-outputs", "strings", "default", "stderr, stdout, paths of files or file:// URLs; default is stderr."],
  ["log-level", "word", "info", "debug, info, warn, error, panic or fatal."],
  ["log-format", "word", "json", "json or console."],
  ["enable-log-rotation", "bool", "false", "Rotate the log file named in --log-outputs."],
  [
    "log-rotation-config-json",
    "string",
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    "Rotation size in megabytes, and the days and number of old files to keep (0 is unlimited).",
  ],
];

export const TRACING: readonly FlagRow[] = [
  ["enable-distributed-tracing", "bool", "false", "Send traces of calls to a collector.", { experimental: true }],
  [
    "distributed-tracing-address",
    "string",
    "localhost:4317",
    "gRPC address of the OTLP collector: host:port, dns:///host:port or unix:path.",
    { experimental: true },
  ],
  ["distributed-tracing-service-name", "string", "etcd", "Service name in traces.", { experimental: true }],
  ["distributed-tracing-instance-id", "string", "", "Instance ID in traces.", { experimental: true }],
  [
    "distributed-tracing-sampling-rate",
    "int",
    "0",
    "Samples per million calls that carry no sampling decision.",
    { experimental: true },
  ],
];

export const AUDIT: readonly FlagRow[] = [
  ["audit-log", "string", "", "Record writes, logins, refusals and administration in this file; - is standard output."],
  ["audit-policy", "string", "", "YAML file of rules that add or drop audit records. It is reloaded when it changes."],
  [
    "audit-rotation-config-json",
    "string",
    '{"maxsize": 100, "maxbackups": 10}',
    "Rotation of the audit log, with the keys of --log-rotation-config-json.",
  ],
  ["audit-strict", "bool", "false", "Sync each audit record before responding, and refuse changes if that fails."],
];

/** Flags of etcd 3.5 that later versions have removed. */
export const OLD: readonly FlagRow[] = [
  ["enable-v2", "bool", "false", "Serve the v2 API.", { noEffect: NO_V2, isRetired: true }],
  ["experimental-enable-v2v3", "string", "", "Serve the v2 API from v3 data.", { noEffect: NO_V2, isRetired: true }],
  ["discovery", "string", "", "URL of the v2 discovery service.", { unsupported: NO_V2_DISCOVERY }],
  ["discovery-proxy", "string", "", "HTTP proxy for v2 discovery.", { unsupported: NO_V2_DISCOVERY }],
  [
    "v2-deprecation",
    "choice",
    "not-yet",
    "Deprecation stage of the v2 store.",
    {
      deprecation: "is deprecated and scheduled for removal in v3.8.",
      choices: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
      noEffect: "there is no v2 store",
    },
  ],
  [
    "log-package-levels",
    "string",
    "",
    "Per-package log levels of etcd 3.4.",
    { noEffect: "all packages log at --log-level" },
  ],
  [
    "proxy",
    "choice",
    "off",
    "Run as a v2 proxy.",
    { choices: ["off", "readonly", "on"], unsupported: NO_V2_PROXY, isRetired: true },
  ],
  ...["failure-wait", "refresh-interval", "dial-timeout", "write-timeout", "read-timeout"].map(
    (name): FlagRow => [`proxy-${name}`, "uint", "0", "A v2 proxy timing.", { noEffect: NO_V2_PROXY, isRetired: true }],
  ),
  ...Array.from(OLD_GATE_FLAGS, ([name, gate]): FlagRow => {
    const support = gate === "TxnModeWriteWithSharedBuffer" ? { noEffect: "there is only one mode" } : {};
    return [name, "bool", `${isOnByDefault(gate)}`, `Feature gate ${gate}.`, support];
  }),
];
