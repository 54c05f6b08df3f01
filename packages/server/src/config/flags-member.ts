/**
 * The flags that map directly to fields of `Config`. flag-fields.ts derives each field's name and type from the flag's
 * row. A row must contain literals and no named constants, because the compiler infers the field's type from the
 * literals. All flags outside the "Quorate" group have etcd's names and types, and except for --cors its defaults.
 */

export const MEMBER = [
  ["name", "string", "default", "Human-readable name for this member."],
  ["data-dir", "string", "", "Path to the data directory; NAME.etcd if empty."],
  ["wal-dir", "string", "", "Path to a dedicated directory for the write-ahead log."],
  ["snapshot-count", "uint", "10000", "Number of applied entries between two raft snapshots.", { zero: "default" }],
  [
    "snapshot-catchup-entries",
    "uint",
    "5000",
    "Entries kept after a snapshot for slow followers.",
    { experimental: true, zero: "default" },
  ],
  ["heartbeat-interval", "uint", "100", "Milliseconds between heartbeats; one tick.", { unit: "Ms" }],
  ["election-timeout", "uint", "1000", "Milliseconds without a leader before an election.", { unit: "Ms" }],
  ["initial-election-tick-advance", "bool", "true", "Whether to shorten the wait for the first election on boot."],
  ["listen-peer-urls", "urls", "http://localhost:2380", "URLs to listen on for peer traffic."],
  ["listen-client-urls", "urls", "http://localhost:2379", "URLs to listen on for clients: gRPC and HTTP."],
  ["listen-client-http-urls", "urls", "", "URLs for HTTP only; --listen-client-urls then serves gRPC only."],
  [
    "max-snapshots",
    "uint",
    "5",
    "Snapshot files to keep (0 is unlimited).",
    { zero: "unlimited", deprecation: "is deprecated in 3.6 and will be decommissioned in 3.8." },
  ],
  ["max-wals", "uint", "5", "WAL files to keep (0 is unlimited).", { zero: "unlimited" }],
  [
    "memory-mlock",
    "bool",
    "false",
    "Lock pages in memory.",
    { experimental: true, noEffect: "Node.js cannot lock pages in memory" },
  ],
  [
    "quota-backend-bytes",
    "int",
    "0",
    "Maximum database size in bytes: 0 is 2 GiB, negative is unlimited.",
    { zero: 2_147_483_648 },
  ],
  [
    "backend-bbolt-freelist-type",
    "word",
    "map",
    "Free list type: map or array.",
    { noEffect: "LMDB has its own free list" },
  ],
  [
    "backend-batch-interval",
    "duration",
    "0s",
    "Maximum time before the backend commits; 0 is 100ms, or 10s for few changes.",
    { zero: 100 },
  ],
  ["backend-batch-limit", "int", "0", "Maximum changes before the backend commits; 0 is 10000.", { zero: 10_000 }],
  ["max-txn-ops", "uint", "128", "Maximum number of operations in a transaction."],
  ["max-request-bytes", "uint", "1572864", "Maximum client request size in bytes."],
  ["max-concurrent-streams", "uint32", "4294967295", "Maximum concurrent streams per connection.", { zero: "default" }],
  ["grpc-keepalive-min-time", "duration", "5s", "Minimum interval between client pings."],
  ["grpc-keepalive-interval", "duration", "2h0m0s", "Interval between server pings (0 to disable)."],
  ["grpc-keepalive-timeout", "duration", "20s", "Time to wait for a ping response (0 to disable)."],
  [
    "socket-reuse-port",
    "bool",
    "false",
    "Set SO_REUSEPORT on listeners.",
    { file: "socket-options/reuse-port", noEffect: "a member does not share its ports" },
  ],
  [
    "socket-reuse-address",
    "bool",
    "false",
    "Set SO_REUSEADDR on listeners, which Node.js always does.",
    { file: "socket-options/reuse-address" },
  ],
  ["enable-grpc-gateway", "bool", "true", "Serve the JSON gateway."],
  ["raft-read-timeout", "duration", "5s", "Read timeout of peer connections, at least 5s.", { file: "none" }],
  ["raft-write-timeout", "duration", "5s", "Write timeout of peer connections, at least 5s.", { file: "none" }],
  ["feature-gates", "gates", "", "Features to turn on or off: A=true,B=false. SetMemberLocalAddr has no effect."],
] as const;

export const CLUSTERING = [
  ["initial-advertise-peer-urls", "urls", "http://localhost:2380", "Peer URLs to advertise to the cluster."],
  ["initial-cluster", "members", "default=http://localhost:2380", "Initial members of the cluster: name=url,name=url."],
  [
    "initial-cluster-state",
    "choice",
    "new",
    "new for a new cluster, existing for a member that joins one.",
    { choices: ["new", "existing"] },
  ],
  ["initial-cluster-token", "string", "etcd-cluster", "Token that distinguishes clusters with the same URLs."],
  ["discovery-srv", "string", "", "DNS domain that lists the members."],
  ["discovery-srv-name", "string", "", "Suffix of the DNS service name."],
  ["advertise-client-urls", "urls", "http://localhost:2379", "Client URLs to advertise to clients."],
  ["strict-reconfig-check", "bool", "true", "Reject membership changes that would lose quorum."],
  ["pre-vote", "bool", "true", "Check that an election can be won before starting it."],
  ["auto-compaction-mode", "word", "periodic", "Retention type: periodic (a duration) or revision (a count)."],
  ["auto-compaction-retention", "word", "0", "Old revisions to keep: hours, a duration or a count; 0 keeps all."],
] as const;

export const HTTP_ACCESS = [
  ["cors", "origins", "", "Other origins whose web pages may call this member; loopback for local pages, * for all."],
  ["host-whitelist", "strings", "*", "Host names accepted in HTTP requests without TLS (empty or * for all)."],
] as const;

export const MONITORING = [
  ["enable-pprof", "bool", "false", "Serve profiles at /debug/pprof/."],
  ["metrics", "word", "basic", "Detail of metrics: basic or extensive."],
  ["listen-metrics-urls", "urls", "", "Additional URLs for /metrics and /health."],
] as const;

export const SLOW_CALLS = [
  [
    "warning-unary-request-duration",
    "duration",
    "300ms",
    "Calls longer than this are logged.",
    { experimental: true, zero: "default" },
  ],
] as const;

export const FEATURES = [
  ["corrupt-check-time", "duration", "0s", "Interval between corruption checks.", { experimental: true }],
  ["compact-hash-check-time", "duration", "1m0s", "Interval of compaction hash checks.", { experimental: true }],
  [
    "compaction-batch-limit",
    "int",
    "0",
    "Revisions compacted in one batch; 0 is 1000.",
    { experimental: true, zero: 1_000 },
  ],
  [
    "compaction-sleep-interval",
    "duration",
    "0s",
    "Pause between batches; 0 is 10ms.",
    { experimental: true, zero: 10 },
  ],
  [
    "watch-progress-notify-interval",
    "duration",
    "0s",
    "Watch progress interval; 0 is 10m.",
    { experimental: true, zero: 600_000 },
  ],
  [
    "downgrade-check-time",
    "duration",
    "5s",
    "Interval between downgrade checks.",
    { experimental: true, noEffect: "downgrades are checked together with member versions, every 4 seconds" },
  ],
  ["warning-apply-duration", "duration", "100ms", "Applies longer than this are logged.", { experimental: true }],
  [
    "bootstrap-defrag-threshold-megabytes",
    "uint",
    "0",
    "Defragment on boot if that frees at least this many megabytes; 0 is off.",
    { experimental: true },
  ],
  ["max-learners", "int", "1", "Maximum number of learners.", { experimental: true }],
] as const;

export const UNSAFE = [
  ["force-new-cluster", "bool", "false", "Restart as a new cluster with only this member, if the quorum is lost."],
  [
    "unsafe-no-fsync",
    "bool",
    "false",
    "Do not sync the disk.",
    { noEffect: "writes are always synced before they are acknowledged" },
  ],
] as const;

export const VERSION = [
  ["advertise-version", "word", "3.5.30", "The etcd version to report, N.N.N; if not set, the cluster version."],
] as const;

export const QUORATE = [
  ["auto-defrag", "bool", "true", "Defragment online, one member at a time, when much of the database is free."],
  [
    "auto-leader-transfer",
    "bool",
    "true",
    "Give up leadership when slow or unable to commit, or to a preferred member.",
  ],
  [
    "allowed-hosts",
    "hosts",
    "",
    "More names that browsers and /kv/ may use without TLS and auth; .DOMAIN for all under it, * for all.",
  ],
  ["auto-disarm-nospace", "bool", "true", "Disarm the NOSPACE alarm once every voter is well below its quota."],
  ["auto-repair", "bool", "true", "Replace a damaged or diverged backend with the state of a healthy member."],
  [
    "dashboard",
    "choice",
    "on",
    "The web pages at /ui/: on, off, or read-only, which hides their controls but does not restrict the API.",
    { choices: ["on", "read-only", "off"] },
  ],
  [
    "etcd-copy",
    "choice",
    "stop",
    "When member/snap/db is written for etcd and its tools: at a clean stop, or continuous, which rewrites it after writes.",
    { choices: ["stop", "continuous"] },
  ],
  ["leader-priority", "uint", "0", "The healthy member with the highest priority becomes the leader."],
  [
    "force-new-cluster-ignore-quorum",
    "bool",
    "false",
    "Let --force-new-cluster proceed although the old cluster may have a quorum, as for a copy of a data directory.",
  ],
  [
    "force-new-cluster-keep-revisions",
    "bool",
    "false",
    "Do not let --force-new-cluster raise and compact the revision. Revisions of lost writes are then used again.",
  ],
  ["limits", "string", "", "YAML file of rate limits and prefix quotas. It is reloaded when it changes."],
  [
    "memory-limit-bytes",
    "int",
    "0",
    "Writes are rejected near this memory usage: 0 detects the limit, negative disables it.",
  ],
] as const;
