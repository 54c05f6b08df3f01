/** Ports by URL: what a URL means to listen on, and whether it is free. Nothing is written before every port was found free. */
import { once } from "node:events";
import { lstatSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { hasCode, messageOf, StartError } from "@quorate/base";
import { addressOfUrl, type MemberUrl } from "@quorate/flags";
import { addressOf } from "./node-addresses.ts";

/** @throws StartError `ListenFailed` for the first port that is taken. It may still be lost to somebody else before it is used. */
export async function checkPortsFree(urls: readonly MemberUrl[]): Promise<void> {
  for (const url of eachOnce(urls)) {
    const probe = createServer((socket) => socket.destroy());
    await listenOn(probe, url);
    await new Promise((done) => probe.close(done));
  }
}

/** What is given twice is one. */
export function eachOnce(urls: readonly MemberUrl[]): MemberUrl[] {
  return [...new Map(urls.map((url) => [url.text, url])).values()];
}

/** URLs of one host and port, or of one socket: they differ in their scheme, or not at all. */
export type AddressUrls = readonly [MemberUrl, ...MemberUrl[]];

/** Each scheme of an address once. */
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

/**
 * Where a URL's host means to listen, as Go has it: `localhost` on IPv4 wherever it has such an address, and none, `0.0.0.0` or `[::]` on all
 * addresses of both kinds, which is what undefined says to Node.
 */
export async function bindAddress(host: string): Promise<string | undefined> {
  return /^[0:.]*$/.test(host) ? undefined : addressOf(host);
}

/** What `listen` of a server takes: a port and an address, or the path of a socket. */
export type ListenPlace =
  | readonly [port: number, address: string | undefined]
  | readonly [path: string, none?: undefined];

/** Where a URL listens; the socket that an ended process left there is gone. @throws where somebody is there. */
export async function listenPlace({ host, port, socket }: MemberUrl): Promise<ListenPlace> {
  if (socket === undefined) return [port, await bindAddress(host)];
  await clearSocket(socket);
  return [socket];
}

/** @returns the port that it is: the system's choice where the URL says 0. @throws StartError `ListenFailed`. */
export async function listenOn(server: Server, url: MemberUrl): Promise<number> {
  try {
    const [at, address] = await listenPlace(url);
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

/** Ports are free once their process has ended; sockets are files, and stay. One where nobody answers is removed. */
async function clearSocket(path: string): Promise<void> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return;
  if (!found.isSocket()) throw new Error("there is a file that is no socket");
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
