/** Parses the address of a gRPC server, in the forms that Go's gRPC library resolves. */
import { parseMemberUrl } from "@quorate/base";

export type GrpcTarget = {
  readonly host: string;
  readonly port: number;
  /** The path of a Unix socket. If it is set, `host` and `port` are not dialed, and serve only as the server's name. */
  readonly path?: string;
};

const DEFAULT_PORT = 443;
const LOCAL = { host: "localhost", port: DEFAULT_PORT };
const SOCKET = /^unix(-abstract)?:(?:\/\/(?=\/))?(?!\/\/)(.+)$/i;
/** Matches a resolver prefix such as `dns:///`. In `dns:4317`, however, `dns` is a host name. */
const RESOLVER = /^(?:dns|passthrough):(?!\d+$)(?:\/\/[^/]*)?\/?/i;

/** Returns undefined for an address that cannot be dialed. The DNS server in `dns://SERVER/host` is ignored. */
export function parseGrpcTarget(address: string): GrpcTarget | undefined {
  const [, abstract, path] = SOCKET.exec(address) ?? [];
  if (path !== undefined) return { ...LOCAL, path: abstract === undefined ? path : `\0${path}` };
  const endpoint = address.replace(RESOLVER, "");
  if (endpoint === "") return undefined;
  for (const form of [endpoint, `${endpoint}:${DEFAULT_PORT}`, `[${endpoint}]:${DEFAULT_PORT}`]) {
    const url = parseMemberUrl(`http://${form}`);
    if ("value" in url) return { host: url.value.host || LOCAL.host, port: url.value.port };
  }
  return undefined;
}
