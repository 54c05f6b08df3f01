/** Identifies the caller from the gRPC metadata that etcd's clients send. */
import type { Client, Credentials } from "@quorate/api";
import { bytesFromLatin1, decodeUtf8 } from "@quorate/base";
import { type Metadata, NO_METADATA } from "@quorate/grpc";
import { NOBODY } from "@quorate/host";
import type { GrpcPeer } from "@quorate/http";
import { originOf } from "../calls/origin.ts";

const UNKNOWN_VERSION = "unknown";

/** The API version that the client reports; undefined if it is not valid UTF-8. */
export function clientApiVersion(metadata: Metadata): string | undefined {
  const version = metadata.get("client-api-version");
  if (version === undefined) return UNKNOWN_VERSION;
  return isAscii(version) ? version : decodeUtf8(bytesFromLatin1(version));
}

/**
 * Derives a caller's credentials and address from a gRPC call. The last result is cached, because a client's calls
 * arrive in bursts, and calls with identical headers share one metadata object.
 */
export class GrpcClients {
  #metadata: Metadata = NO_METADATA;
  #peer: GrpcPeer = {};
  #client: Client = clientOf(NO_METADATA, this.#peer);

  of(metadata: Metadata, peer: GrpcPeer): Client {
    if (this.#metadata !== metadata || this.#peer !== peer) {
      this.#client = clientOf(metadata, peer);
      this.#metadata = metadata;
      this.#peer = peer;
    }
    return this.#client;
  }
}

function clientOf(metadata: Metadata, peer: GrpcPeer): Client {
  return {
    caller: NOBODY,
    credentials: credentialsOf(metadata, peer.commonName),
    apiVersion: clientApiVersion(metadata),
    wantsLeader: metadata.get("hasleader") === "true",
    origin: originOf("grpc", peer),
  };
}

function credentialsOf(metadata: Metadata, commonName: string | undefined): Credentials {
  const token = (metadata.get("token") ?? metadata.get("authorization"))?.replace(/^Bearer /, "");
  // If the call came through a grpc-gateway proxy, the certificate is the proxy's and must not identify the user.
  const isProxied = metadata.get("grpcgateway-accept") !== undefined;
  return isProxied ? { token, commonName: undefined, gatewayName: commonName } : { token, commonName };
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
