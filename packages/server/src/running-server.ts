/** A started server, as its owner sees it. */
import type { Dialer } from "@quorate/rafthttp";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Notice } from "./config/notice.ts";
import type { NodeMember } from "./member/node-member-server.ts";
import type { BackupPort } from "./start/backup-port.ts";

/** Why a server exited. */
export type ServerEnd =
  { readonly kind: "stopped" } | { readonly kind: "removed" } | { readonly kind: "failed"; readonly error: unknown };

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
  /** The current member. It is stopped during a repair and replaced afterwards, so do not keep a reference. */
  readonly member: NodeMember;
};

export type ServerDeps = {
  /**
   * Whether the data is discarded with the process. The member then writes without threads and without syncing. The
   * threads would take most of an embedded cluster's start.
   */
  readonly isDisposable?: boolean | undefined;
  /** Set if the user cannot choose the advertised peer URL, so that another one in the membership is no mistake. */
  readonly acceptsOtherPeerUrls?: boolean | undefined;
  readonly logger: StructuredLogger;
  /** What the caller has logged about the configuration. The member lists it among its recent warnings. */
  readonly notices?: readonly Notice[];
  /** Called once the etcd version that this member advertises is known. */
  readonly claimed?: (version: string) => void;
  /** Called with a description of what the start is waiting for. Each call replaces the one before. */
  readonly onWaiting?: ((what: string) => void) | undefined;
  /** Intercepts all connections that this member opens to its peers. */
  readonly wrapDialer?: ((dialer: Dialer) => Dialer) | undefined;
  /** Reads backups. If it is absent, --restore-from is refused. */
  readonly backups?: BackupPort | undefined;
};
