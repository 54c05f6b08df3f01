/** SRV records as etcd uses them: which names are asked for, and what comes back. Who asks is a port, so that tests need no name server of others. */

export type SrvRecord = {
  readonly name: string;
  readonly port: number;
  readonly priority: number;
  readonly weight: number;
};

/** The records of a name. Rejects where there are none, or nobody answers. */
export type SrvLookup = (name: string) => Promise<readonly SrvRecord[]>;

/** Who lists their members in DNS. */
export type SrvDomain = {
  readonly domain: string;
  /** Suffix of the service, for several clusters in one domain; "" for none. */
  readonly serviceName: string;
};

/** What members are found for: clients, or each other. */
export type SrvService = "etcd-client" | "etcd-server";

/** The name under which the members are that use TLS, or that do not. */
export function srvName(service: SrvService, { domain, serviceName }: SrvDomain, isSecure: boolean): string {
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  return `_${service}${isSecure ? "-ssl" : ""}${suffix}._tcp.${domain}`;
}
