/** Parses Linux's hosts(5), resolv.conf(5) and nsswitch.conf(5). Invalid lines are ignored. */
import { canonicalAddress } from "../certificate-names.ts";

export type HostsFile = {
  /** The addresses of each name. Names are in lower case, without a trailing dot. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** The names, including aliases, of each canonical address. */
  readonly names: ReadonlyMap<string, readonly string[]>;
};

export type SearchRules = { readonly domains: readonly string[]; readonly ndots: number };

/** The settings outside resolv.conf that affect the search rules. */
export type SearchDefaults = {
  readonly hostname: string;
  /** The variables LOCALDOMAIN and RES_OPTIONS. */
  readonly localDomain?: string | undefined;
  readonly options?: string | undefined;
};

const MAX_NDOTS = 15;

export function hostKey(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}

export function parseHosts(text: string, isAddress: (text: string) => boolean): HostsFile {
  const addresses = new Map<string, string[]>();
  const names = new Map<string, string[]>();
  for (const [address = "", ...hosts] of linesOf(text)) {
    if (!isAddress(address)) continue;
    const canonical = canonicalAddress(address);
    for (const host of hosts.map(hostKey)) {
      append(addresses, host, address);
      append(names, canonical, host);
    }
  }
  return { addresses, names };
}

export function parseSearchRules(resolvConf: string, defaults: SearchDefaults): SearchRules {
  const { hostname, localDomain, options = "" } = defaults;
  const lines = linesOf(resolvConf.replace(/;.*/g, ""));
  const listed = lines.findLast(([key]) => key === "search" || key === "domain")?.slice(1);
  const domains = localDomain === undefined ? listed : wordsOf(localDomain);
  const settings = [...lines.filter(([key]) => key === "options").flat(), ...wordsOf(options)];
  const ndots = settings.findLast((setting) => /^ndots:\d+$/.test(setting))?.slice("ndots:".length);
  return {
    domains: (domains ?? [hostname.split(".").slice(1).join(".")]).map(hostKey).filter((domain) => domain !== ""),
    ndots: Math.min(Number(ndots ?? 1), MAX_NDOTS),
  };
}

/** Expands a name with the search domains. Returns the names to query, in order. */
export function searchNames(name: string, { domains, ndots }: SearchRules): string[] {
  if (name.endsWith(".")) return [name.slice(0, -1)];
  const qualified = domains.map((domain) => `${name}.${domain}`);
  return name.split(".").length > ndots ? [name, ...qualified] : [...qualified, name];
}

/** Whether nsswitch.conf takes hosts from a source that only the C library can query, such as mDNS or LDAP. */
export function hasOtherSources(nsswitch: string): boolean {
  const lines = linesOf(nsswitch.replace(/\[.*?\]|:/g, " "));
  const sources = lines.find(([database]) => database === "hosts")?.slice(1) ?? [];
  return sources.some((source) => source !== "files" && source !== "dns");
}

function linesOf(text: string): string[][] {
  return text.replace(/#.*/g, "").split("\n").map(wordsOf);
}

function wordsOf(line: string): string[] {
  return line.match(/\S+/g) ?? [];
}

function append(lists: Map<string, string[]>, key: string, value: string): void {
  lists.getOrInsert(key, []).push(value);
}
