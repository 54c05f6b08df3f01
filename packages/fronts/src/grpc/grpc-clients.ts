/** Who calls, read from the metadata of gRPC: what etcd's clients say of themselves. */
import type { Client, Credentials } from "@quorate/api";
import { bytesFromLatin1 } from "@quorate/base";
import { type Metadata, NO_METADATA } from "@quorate/grpc";
import { NOBODY } from "@quorate/host";
import type { GrpcPeer } from "@quorate/http";
import { decodeUtf8 } from "@quorate/proto";

const UNKNOWN_VERSION = "unknown";

/** The version that a client claims; undefined where it is no text. */
export function clientApiVersion(metadata: Metadata): string | undefined {
  const version = metadata.get("client-api-version");
  if (version === undefined) return UNKNOWN_VERSION;
  return isAscii(version) ? version : decodeUtf8(bytesFromLatin1(version));
}

/** Calls of one client come in a row, and those that repeat their headers share one object of metadata: it is read once. */
export class GrpcClients {
  #metadata: Metadata = NO_METADATA;
  #commonName: string | undefined = undefined;
  #client: Client = clientOf(NO_METADATA, undefined);

  of(metadata: Metadata, { commonName }: GrpcPeer): Client {
    if (this.#metadata !== metadata || this.#commonName !== commonName) {
      this.#client = clientOf(metadata, commonName);
      this.#metadata = metadata;
      this.#commonName = commonName;
    }
    return this.#client;
  }
}

function clientOf(metadata: Metadata, commonName: string | undefined): Client {
  const wantsLeader = metadata.get("hasleader") === "true";
  const credentials = credentialsOf(metadata, commonName);
  return { caller: NOBODY, credentials, apiVersion: clientApiVersion(metadata), wantsLeader };
}

function credentialsOf(metadata: Metadata, commonName: string | undefined): Credentials {
  const token = metadata.get("token") ?? metadata.get("authorization");
  // A proxy of etcd's JSON API calls with a certificate of its own, which is not the client's.
  const isProxied = metadata.get("grpcgateway-accept") !== undefined;
  return { token: token?.replace(/^Bearer /, ""), commonName: isProxied ? undefined : commonName };
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
