/**
 * Chooses a request's proxy from HTTP_PROXY, HTTPS_PROXY and NO_PROXY. In Kubernetes, NO_PROXY relies on matching
 * subdomains and address ranges. The usual library supports neither, so this file does the matching itself.
 */
import { BlockList, isIP } from "node:net";

type Target = { readonly protocol: string; readonly hostname: string; readonly port?: number | undefined };
type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the proxy's URL, or undefined for a direct connection. An error omits the URL, which may have a password. */
export function proxyFor({ protocol, hostname, port }: Target, env: Environment): string | undefined {
  const read = (name: string): string => (env[name.toLowerCase()] || env[name] || "").trim();
  const [name, defaultPort] = protocol === "https:" ? ["HTTPS_PROXY", 443] : ["HTTP_PROXY", 80];
  const given = read(name);
  if (given === "") return undefined;
  const entries = read("NO_PROXY").split(/[\s,]+/);
  if (entries.some((entry) => exempts(entry, bareHost(hostname), port ?? defaultPort))) return undefined;
  const url = given.includes("://") ? given : `http://${given}`;
  if (!/^https?:/i.test(url) || !URL.canParse(url)) throw new Error(`${name} must be an http:// or https:// URL`);
  // Node ignores a proxy whose scheme is not in lower case, and connects directly.
  return new URL(url).href;
}

function exempts(entry: string, host: string, port: number): boolean {
  const [, pattern = entry, onlyPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (Number(onlyPort) !== port) return false;
  if (pattern === "*") return true;
  if (isIP(host) !== 0) return isInRange(host, bareHost(pattern));
  return `.${host}`.endsWith(`.${bareHost(pattern).replace(/^\*?\./, "")}`);
}

/**
 * @param range A single IP address, or a range in CIDR notation.
 */
function isInRange(address: string, range: string): boolean {
  const [family, maxBits] = isIP(address) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, network = range, bits = maxBits] = /^(.*)\/(\d+)$/.exec(range) ?? [];
  if (isIP(network) !== isIP(address) || Number(bits) > maxBits) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(address, family);
}

function bareHost(host: string): string {
  return host.toLowerCase().replaceAll(/^\[|[\].]$/g, "");
}
