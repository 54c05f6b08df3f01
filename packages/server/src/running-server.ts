/** A started server, as its owner sees it. */
import type { Dialer } from "@quorate/rafthttp";
import type { StructuredLogger } from "@quorate/telemetry";
import type { MemberServer } from "./member/node-member-server.ts";
import type { BackupPort } from "./restore/backup-port.ts";

/** Why a server exited. */
export type ServerEnd =
  | { readonly kind: "stopped" }
  | { readonly kind: "removed" }
  | { readonly kind: "failed"; readonly error: unknown };

export type RunningServer = {
  /** Resolves once the member knows a leader and has published its attributes, and so serves clients. */
  readonly ready: Promise<void>;
  readonly ended: Promise<ServerEnd>;
  /** Stops gracefully: transfers leadership, lets open calls finish, closes the storage. */
  readonly stop: () => void;
  /** Stops without waiting for calls or a new leader. For a cluster that is being discarded. */
  readonly abandon: () => void;
  /** Stops as a crash would: sends nothing more and commits nothing. It still releases its threads and files. */
  readonly kill: () => void;
  /** Another object after a repair, and a stopped one during it. */
  readonly member: MemberServer;
};

export type ServerDeps = {
  /** The data is thrown away with the process. The member then starts no threads for its writes, and syncs none. */
  readonly isDisposable?: boolean | undefined;
  readonly logger: StructuredLogger;
  /** Called once the etcd version that this member advertises is known. */
  readonly claimed?: (version: string) => void;
  /** Intercepts all connections that this member opens to its peers. */
  readonly wrapDialer?: ((dialer: Dialer) => Dialer) | undefined;
  /** Without it, --restore-from is refused. */
  readonly backups?: BackupPort | undefined;
};
