/** Finds a cluster's endpoints in DNS SRV records, by etcd's rules. */
import { isIP } from "node:net";
import { messageOf } from "@quorate/base";
import { type ClientRecord, findClientRecords, NameResolver } from "@quorate/tls";
import { checkOptions, checkTimeout } from "../bytes.ts";
import { ClientError, invalidArgument } from "../core/errors.ts";
import { delay, type Operation, race } from "../core/task.ts";
import { promiseOf } from "../scope.ts";
import { realHost } from "./host.ts";
import { DEFAULT_CONNECT_TIMEOUT_MS } from "./options.ts";

/** The records are `_etcd-client-ssl._tcp.DOMAIN` for TLS, and `_etcd-client._tcp.DOMAIN` for plain text. */
export type SrvOptions = {
  readonly domain: string;
  /** For several clusters in one domain: the records are `_etcd-client-ssl-NAME` and `_etcd-client-NAME`. */
  readonly serviceName?: string | undefined;
  /**
   * If true, records without TLS are accepted, and a member's certificate only has to match its own host name. If
   * false, only TLS records are used, and every certificate must be valid for `domain`. The default is false if the
   * option `tls` is given, and true otherwise.
   */
  readonly insecure?: boolean | undefined;
  /** `address:port` of the name servers to ask for the SRV records. Default: the system's. */
  readonly nameServers?: readonly string[] | undefined;
};

type Discovery = {
  readonly endpoints: readonly string[];
  /** The name that the members' certificates must have. If it is undefined, each must match its own host name. */
  readonly serverName: string | undefined;
};

type DiscoverOptions = {
  readonly tls?: unknown;
  readonly connectTimeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** @internal */
export async function discover(given: string | SrvOptions, options: DiscoverOptions): Promise<Discovery> {
  const srv = typeof given === "string" ? { domain: given } : given;
  checkOptions(srv, ["domain", "serviceName", "insecure", "nameServers"]);
  const { domain, insecure = options.tls === undefined } = srv;
  const timeoutMs = checkTimeout(options.connectTimeoutMs, "connectTimeoutMs") ?? DEFAULT_CONNECT_TIMEOUT_MS;
  const deadline: Operation<never> = (done) =>
    delay(realHost, timeoutMs)(() => done({ error: notFound(domain, `no response within ${timeoutMs} ms`) }));
  const records = await promiseOf(race(recordsOf(srv), deadline), options.signal);
  const usable = records.filter(({ name, isSecure }) => name !== "" && (isSecure || insecure === true));
  if (usable.length === 0) {
    const isPlain = records.some(({ name }) => name !== "");
    throw notFound(domain, isPlain ? "none uses TLS, and insecure discovery is off" : "the records name no host");
  }
  return {
    endpoints: usable.map(({ name, port, isSecure }) => `${isSecure ? "https" : "http"}://${name}:${port}`),
    // Check certificates against the user's domain. The host names in the records could be forged through DNS.
    serverName: insecure === true ? undefined : domain.replace(/\.$/, ""),
  };
}

function recordsOf({ domain, serviceName = "", nameServers = [] }: SrvOptions): Operation<readonly ClientRecord[]> {
  if (typeof domain !== "string" || !/^[\w.-]+$/.test(domain))
    throw invalidArgument('srv must be a domain name, such as "example.com"');
  if (typeof serviceName !== "string" || !/^[\w-]*$/.test(serviceName))
    throw invalidArgument("srv.serviceName must consist of letters, digits and dashes");
  if (!Array.isArray(nameServers) || !nameServers.every(isNameServer))
    throw invalidArgument('srv.nameServers must be a list of IP addresses, such as ["127.0.0.1:8600"]');
  return (done) => {
    const resolver = new NameResolver({ servers: nameServers });
    findClientRecords({ domain, serviceName }, (name) => resolver.srvOf(name)).then(
      (value) => done({ value }),
      (error: unknown) => done({ error: notFound(domain, messageOf(error)) }),
    );
    return () => resolver.close();
  };
}

function isNameServer(text: unknown): boolean {
  return typeof text === "string" && (isIP(text) !== 0 || isIP(text.replace(/^\[?(.*?)\]?:[1-9]\d*$/, "$1")) !== 0);
}

function notFound(domain: string, why: string): ClientError {
  return new ClientError("Unavailable", `found no endpoint in the SRV records of ${domain}: ${why}`);
}
