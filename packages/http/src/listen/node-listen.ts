/** Turns listen URLs into addresses. It also checks that the ports are free before a member writes anything to disk. */
import { once } from "node:events";
import { lstatSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { hasCode, messageOf, platformOf, StartError } from "@quorate/base";
import { addressOfUrl, type MemberUrl } from "@quorate/flags";
import { bindAddress } from "@quorate/tls";

/**
 * Checks that each URL can be listened on. Another process may still take a port afterwards.
 * @throws StartError `ListenFailed` for the first port that is in use.
 */
export async function checkPortsFree(urls: readonly MemberUrl[]): Promise<void> {
  for (const url of uniqueUrls(urls)) {
    const probe = createServer((socket) => socket.destroy());
    await listenOn(probe, url);
    await new Promise((done) => probe.close(done));
  }
}

/** Removes duplicates. */
export function uniqueUrls(urls: readonly MemberUrl[]): MemberUrl[] {
  return [...new Map(urls.map((url) => [url.text, url])).values()];
}

/** URLs with the same host and port, or the same socket. They differ at most in their scheme. */
export type AddressUrls = readonly [MemberUrl, ...MemberUrl[]];

/** Groups URLs by address. A group has at most one URL with TLS and one without. */
export function byAddress(urls: readonly MemberUrl[]): AddressUrls[] {
  const groups = new Map<string, [MemberUrl, ...MemberUrl[]]>();
  for (const url of urls) {
    const address = addressOfUrl(url);
    const group = groups.get(address);
    if (group === undefined) groups.set(address, [url]);
    else if (group.every(({ secure }) => secure !== url.secure)) group.push(url);
  }
  return [...groups.values()];
}

/** The argument of a server's `listen`: a port and an address, or the path of a socket. */
export type ListenAddress =
  readonly [port: number, address: string | undefined] | readonly [path: string, none?: undefined];

/**
 * Returns the address to listen on for a URL. For a unix socket, it first removes a stale socket file.
 * @throws if the unix socket is in use.
 */
export async function listenAddress({ host, port, socket }: MemberUrl): Promise<ListenAddress> {
  if (socket === undefined) return [port, await bindAddress(host)];
  if (!platformOf(process.platform).hasUnixSockets) throw new Error("Node.js has no unix sockets on this system");
  await clearSocket(socket);
  return [socket];
}

/**
 * Listens on `url` and returns the bound port, which the system chooses if the URL has port 0.
 * @throws StartError `ListenFailed`.
 */
export async function listenOn(server: Server, url: MemberUrl): Promise<number> {
  try {
    const [at, address] = await listenAddress(url);
    if (typeof at === "string") server.listen(at);
    else server.listen(at, address);
    await once(server, "listening");
    return url.socket === undefined ? (server.address() as AddressInfo).port : 0;
  } catch (error) {
    throw listenFailed(url, error);
  }
}

export function listenFailed(url: MemberUrl, error: unknown): StartError {
  const network = url.socket === undefined ? "tcp" : "unix";
  return new StartError("ListenFailed", `listen ${network} ${addressOfUrl(url)}: ${messageOf(error)}`, error);
}

/** Removes the socket file at `path` if nothing listens on it. Unlike a port, such a file outlives its process. */
async function clearSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isSocket()) throw new Error("the file exists and is not a socket");
  const probe = connect(path);
  try {
    await once(probe, "connect");
  } catch (error) {
    if (!hasCode(error, "ECONNREFUSED")) throw error;
    rmSync(path, { force: true });
    return;
  }
  probe.destroy();
  throw new Error("EADDRINUSE: address already in use");
}
