/** Where a new member learns who else is in its cluster, where the flags do not list them. */
import type { MemberUrl } from "@quorate/flags";
import type { SrvDomain } from "@quorate/tls";

/** Another cluster, in which the members of a new one register. Texts that were not given are "". */
export type DiscoveryService = {
  /** What the new cluster is called there; its members' ids are made with it too. */
  readonly token: string;
  readonly endpoints: readonly MemberUrl[];
  readonly dialTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly certFile: string;
  readonly keyFile: string;
  /** "": the system's authorities. */
  readonly caFile: string;
  readonly skipsVerification: boolean;
  /** "": nobody logs in. */
  readonly user: string;
  readonly password: string;
};

export type Discovery = ({ readonly kind: "dns" } & SrvDomain) | ({ readonly kind: "service" } & DiscoveryService);
