/**
 * Resolves host names without letting one hung lookup delay the others. Node's `lookup` runs getaddrinfo on libuv's
 * thread pool. Only two such calls run at a time, and they cannot be cancelled, so one unanswered name can block all
 * other names.
 *
 * Like Go, we therefore read the hosts file and query DNS ourselves, without threads. getaddrinfo remains the fallback
 * for other sources, such as mDNS. Nothing is cached, because a restarted member may have a new address.
 */
import type { SrvRecord } from "node:dns";
import { lookup, Resolver } from "node:dns/promises";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { platformOf } from "@quorate/base";
import { canonicalAddress } from "../certificate-names.ts";
import { RenewedFiles } from "../node-renewed-files.ts";
import {
  type HostsFile,
  hasOtherSources,
  hostKey,
  parseHosts,
  parseSearchRules,
  type SearchRules,
  searchNames,
} from "./system-files.ts";

export type NameResolverOptions = {
  /** The directory of hosts, resolv.conf and nsswitch.conf. */
  readonly directory?: string;
  /** address:port of name servers to use instead of the system's. */
  readonly servers?: readonly string[];
};

/**
 * The timeout doubles with each try. It starts short, so that a second name server is tried within the dial timeout.
 */
const QUERY_LIMITS = { timeout: 1_000, tries: 4 };
/** The answers which say that a name has no such record. All other failures are temporary. */
const NO_RECORD: readonly string[] = ["ENOTFOUND", "ENODATA", "EBADNAME"];
const LOOPBACK = "127.0.0.1";

export class NameResolver {
  readonly #hosts: () => HostsFile;
  readonly #dns: () => { readonly client: Resolver; readonly rules: SearchRules };
  readonly #hasOtherSources: () => boolean;
  /** Look-ups in progress, by name: callers share them, so redialling adds no queries. */
  readonly #inDns = new Map<string, Promise<string[]>>();
  readonly #inLibc = new Map<string, Promise<string[]>>();
  #isClosed = false;

  constructor({ directory = "/etc", servers = [] }: NameResolverOptions = {}) {
    this.#hosts = parsedFile(`${directory}/hosts`, (text) => parseHosts(text, (word) => isIP(word) !== 0));
    this.#hasOtherSources = parsedFile(`${directory}/nsswitch.conf`, hasOtherSources);
    this.#dns = parsedFile(`${directory}/resolv.conf`, (text) => {
      const client = newClient(servers);
      const { LOCALDOMAIN: localDomain, RES_OPTIONS: options } = process.env;
      return { client, rules: parseSearchRules(text, { hostname: hostname(), localDomain, options }) };
    });
  }

  /**
   * Returns at least one address, IPv4 first.
   * @throws ENOTFOUND if the name does not exist, or EAI_AGAIN if the name servers gave no definite answer.
   */
  async addressesOf(host: string): Promise<string[]> {
    if (isIP(host) !== 0) return [host];
    const found = [...new Set(await this.#find(host))];
    return found.sort((a, b) => isIP(a) - isIP(b));
  }

  /** Whether a lookup of this host is waiting for a response. */
  isResolving(host: string): boolean {
    return this.#inDns.has(host) || this.#inLibc.has(host);
  }

  /**
   * The names of an address.
   * @throws if it has none.
   */
  async namesOf(address: string): Promise<readonly string[]> {
    const canonical = canonicalAddress(address);
    return this.#hosts().names.get(canonical) ?? this.#dns().client.reverse(canonical);
  }

  /** @throws like `addressesOf`. */
  srvOf(service: string): Promise<SrvRecord[]> {
    return this.#search(service, (client, name) => [client.resolveSrv(name)]);
  }

  /** Fails all DNS queries, so that none keeps the process alive. */
  close(): void {
    this.#isClosed = true;
    this.#dns().client.cancel();
  }

  async #find(host: string): Promise<readonly string[]> {
    // Only Linux is known to configure name resolution through the files in /etc.
    if (!platformOf(process.platform).isLinux) return this.#askLibc(host);
    const listed = this.#hosts().addresses.get(hostKey(host));
    if (listed !== undefined) return listed;
    try {
      return await shared(this.#inDns, host, () =>
        this.#search(host, (client, name) => [client.resolve4(name), client.resolve6(name)]),
      );
    } catch (error) {
      if (!this.#hasOtherSources()) throw error;
      return this.#askLibc(host);
    }
  }

  #askLibc(host: string): Promise<string[]> {
    return shared(this.#inLibc, host, async () => (await lookup(host, { all: true })).map(({ address }) => address));
  }

  /** Tries the name with each search domain in turn, and returns the first records that it finds. */
  async #search<T>(wanted: string, query: (client: Resolver, name: string) => Promise<T[]>[]): Promise<T[]> {
    const { client, rules } = this.#dns();
    let trouble: string | undefined;
    for (const name of searchNames(wanted, rules)) {
      if (this.#isClosed) break;
      const answers = await Promise.allSettled(query(client, name));
      const records = answers.flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []));
      if (records.length > 0) return records;
      trouble ??= answers.map(codeOf).find((code) => !NO_RECORD.includes(code));
    }
    const why = trouble === undefined ? "no such host" : `no response from the name servers (${trouble})`;
    const code = trouble === undefined ? "ENOTFOUND" : "EAI_AGAIN";
    throw Object.assign(new Error(`lookup ${wanted}: ${why}`), { code });
  }
}

/** Without `servers`, a Resolver reads the system's name servers when it is created. */
function newClient(servers: readonly string[]): Resolver {
  const client = new Resolver(QUERY_LIMITS);
  if (servers.length > 0) client.setServers(servers);
  // Node takes a lone 127.0.0.1 for the lack of a configuration. After a refusal, each query then recreates the
  // channel, which fails all other queries with EDESTRUCTION. Node leaves servers alone that were set explicitly.
  else if (client.getServers().join() === LOOPBACK) client.setServers([LOOPBACK]);
  return client;
}

function codeOf(answer: PromiseSettledResult<unknown>): string {
  return answer.status === "fulfilled" ? "ENODATA" : String((answer.reason as NodeJS.ErrnoException).code);
}

function shared<T>(running: Map<string, Promise<T>>, key: string, start: () => Promise<T>): Promise<T> {
  return running.getOrInsertComputed(key, () => start().finally(() => running.delete(key)));
}

/** Returns a getter that parses a file again whenever it changes. Until the file can be read, it counts as empty. */
function parsedFile<T>(path: string, parse: (text: string) => T): () => T {
  const file = new RenewedFiles<T | undefined>({
    paths: [path],
    first: { texts: [""], value: undefined },
    read: ([text = ""]) => parse(text),
    onRenewed: () => {},
    onFailure: () => {},
  });
  let empty: T | undefined;
  return () => {
    const value = file.current();
    if (value !== undefined) return value;
    empty ??= parse("");
    return empty;
  };
}
