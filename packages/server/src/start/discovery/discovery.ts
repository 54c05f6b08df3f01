/** How a new member discovers its cluster when the flags do not list the members. */
import type { MemberUrl } from "@quorate/flags";
import type { SrvDomain } from "@quorate/tls";

/** A cluster that this member uses as a client. Strings that were not given are "". */
export type RemoteCluster = {
  /** The prefix of this cluster's flags, as in --discovery-cert or --join-cert. Error messages use it. */
  readonly prefix: "discovery" | "join";
  readonly endpoints: readonly MemberUrl[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly certFile: string;
  readonly keyFile: string;
  /** "" means the system's CAs. */
  readonly caFile: string;
  readonly skipsVerification: boolean;
  /** "" means no authentication. */
  readonly user: string;
  readonly password: string;
};

/** An existing cluster in which the members of a new cluster register. */
export type DiscoveryService = RemoteCluster & {
  /** The new cluster's name in the discovery service. Member IDs are derived from it too. */
  readonly token: string;
};

export type Discovery = ({ readonly kind: "dns" } & SrvDomain) | ({ readonly kind: "service" } & DiscoveryService);
