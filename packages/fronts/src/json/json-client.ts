/** Identifies the caller from HTTP headers. Any client may send gRPC metadata as `Grpc-Metadata-*` headers. */
import type { Client, Origin } from "@quorate/api";
import { bytesFromLatin1, decodeUtf8 } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import type { RequestHead } from "@quorate/http";

type Headers = RequestHead["header"];

const UNKNOWN_VERSION = "unknown";
const BEARER = /^Bearer /i;

/**
 * @param commonName the client certificate's common name. The JSON gateway does not accept it as a login.
 */
export function jsonClientOf(header: Headers, commonName: string | undefined, origin: Origin): Client {
  const token = tokenOf(header);
  const isGateway = origin.front === "json";
  return {
    caller: NOBODY,
    apiVersion: decodeUtf8(bytesFromLatin1(header("grpc-metadata-client-api-version") ?? UNKNOWN_VERSION)),
    wantsLeader: header("grpc-metadata-hasleader") === "true",
    credentials: isGateway ? { token, commonName: undefined, gatewayName: commonName } : { token, commonName },
    origin,
  };
}

/** The token may have the prefix `Bearer`. */
function tokenOf(header: Headers): string | undefined {
  const token = header("grpc-metadata-token") ?? header("authorization") ?? header("grpc-metadata-authorization");
  return token?.replace(BEARER, "");
}

const UNIT_MS: ReadonlyMap<string, number> = new Map([
  ["H", 3_600_000],
  ["M", 60_000],
  ["S", 1_000],
  ["m", 1],
  ["u", 1e-3],
  ["n", 1e-6],
]);

/**
 * The client's timeout in milliseconds, or undefined if the header is malformed. It is Infinity if the client sent
 * none, or 0, as in etcd's gateway.
 */
export function jsonTimeoutOf(header: Headers): number | undefined {
  const text = header("grpc-timeout");
  if (text === undefined) return Number.POSITIVE_INFINITY;
  const unit = UNIT_MS.get(text.slice(-1));
  if (unit === undefined || !/^\d{1,8}.$/.test(text)) return undefined;
  return Number(text.slice(0, -1)) * unit || Number.POSITIVE_INFINITY;
}
