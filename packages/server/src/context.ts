/** What the parts of a server share. Each record is built in one place, and is passed whole. */

import type { AuditLog } from "@quorate/api";
import type { Router } from "@quorate/grpc";
import type { DataDir, DataDirLock } from "@quorate/storage";
import type { RecentLogs, RecentWarnings, SlowLog, StructuredLogger } from "@quorate/telemetry";
import type { NodePasswords } from "./auth/node-passwords.ts";
import type { Config } from "./config/config.ts";
import type { RepairJournal } from "./data-dir/node-repair-journal.ts";
import type { UncleanStops } from "./data-dir/node-unclean-stops.ts";
import type { Listeners } from "./listeners/node-listeners.ts";
import type { peerTlsOf } from "./member/node-options.ts";
import type { Metrics } from "./observe/metrics/metrics.ts";
import type { Tracing } from "./observe/spans/node-tracing.ts";
import type { PeerClient } from "./peers/node-peer-client.ts";
import type { ServerDeps } from "./running-server.ts";

/** Lasts through repairs. node-start-server.ts builds it. */
export type ProcessContext = {
  /** What the caller of `startServer` has given. */
  readonly hooks: Omit<ServerDeps, "logger">;
  readonly logger: StructuredLogger;
  readonly dir: DataDir;
  readonly warnings: RecentWarnings;
  readonly uncleanStops: UncleanStops;
  readonly journal: RepairJournal;
  readonly audit: AuditLog | undefined;
  readonly onLeader: () => void;
  /** Called when everything is open. `forcedIndex` is the log's last index if this start has forced a new cluster. */
  readonly beforeServing: (forcedIndex: number | undefined) => Promise<void>;
};

/** Lasts from one opening of the data until the server closes. node-server.ts builds it. */
export type ServerContext = {
  readonly process: ProcessContext;
  readonly config: Config;
  /** The logger of the process, which here also feeds `recentLines`. */
  readonly logger: StructuredLogger;
  /** The recent log lines that /debug/events shows. They are kept only at log level debug. */
  readonly recentLines: RecentLogs | undefined;
  readonly metrics: Metrics;
  readonly slow: SlowLog;
  readonly tracing: Tracing | undefined;
  readonly peerClient: PeerClient;
  readonly peerTls: ReturnType<typeof peerTlsOf>;
  readonly lock: DataDirLock;
  readonly router: Router;
  readonly passwords: NodePasswords;
  readonly listeners: Listeners;
};
