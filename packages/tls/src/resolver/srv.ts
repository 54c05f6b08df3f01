/** The names and records of etcd's DNS discovery. The lookup is a port, so that tests need no external name server. */

export type SrvRecord = {
  readonly name: string;
  readonly port: number;
  readonly priority: number;
  readonly weight: number;
};

/** The records of a name. Rejects if there are none, or no name server responds. */
export type SrvLookup = (name: string) => Promise<readonly SrvRecord[]>;

/** A domain that lists a cluster's members. */
export type SrvDomain = {
  readonly domain: string;
  /** Suffix of the service, for several clusters in one domain; "" for none. */
  readonly serviceName: string;
};

/** Whether the records are for clients or for peers. */
export type SrvService = "etcd-client" | "etcd-server";

/** The SRV name of the members that use TLS, or of those that do not. */
export function srvName(service: SrvService, { domain, serviceName }: SrvDomain, isSecure: boolean): string {
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  return `_${service}${isSecure ? "-ssl" : ""}${suffix}._tcp.${domain}`;
}
