/** Parses the address of a gRPC server, in the forms that Go's gRPC library resolves. */
import { parseMemberUrl } from "@quorate/base";

export type GrpcTarget = {
  readonly host: string;
  readonly port: number;
  /** If this Unix socket is set, the host and the port only name the server. */
  readonly path?: string;
};

const DEFAULT_PORT = 443;
const LOCAL = { host: "localhost", port: DEFAULT_PORT };
const SOCKET = /^unix(-abstract)?:(?:\/\/(?=\/))?(?!\/\/)(.+)$/i;
/** With only a port after it, the name of a resolver is the name of a host. */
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
