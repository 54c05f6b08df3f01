/** The names and records of etcd's DNS discovery. The caller supplies the lookup, so tests need no name server. */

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

export type ClientRecord = SrvRecord & { readonly isSecure: boolean };

/**
 * The client endpoints of a domain, those with TLS first.
 * @throws if both lookups fail.
 */
export async function findClientRecords(domain: SrvDomain, lookup: SrvLookup): Promise<ClientRecord[]> {
  const ask = async (isSecure: boolean): Promise<ClientRecord[]> =>
    (await lookup(srvName("etcd-client", domain, isSecure))).map((record) => ({ ...record, isSecure }));
  const answers = await Promise.allSettled([ask(true), ask(false)]);
  const errors = answers.flatMap((answer) => (answer.status === "rejected" ? [(answer.reason as Error).message] : []));
  if (errors.length === answers.length) throw new Error(`dns lookup errors: ${errors.join(" and ")}`);
  return answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
}
