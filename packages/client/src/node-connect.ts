/** `connect` for Node, Bun and Deno. */
import type { ConnectionOptions } from "node:tls";
import { certificatesFault, readKeyPair } from "@quorate/tls";
import { type Bytes, bytesOf, checkOptions, textOf } from "./bytes.ts";
import { Client } from "./client.ts";
import { invalidArgument } from "./core/errors.ts";
import { grpcDial } from "./node-grpc.ts";
import { type ClientOptions, coreOptionsOf } from "./options.ts";

/** Certificates and keys are PEM text, not file names. */
export type TlsOptions = {
  /** The CAs to trust. Default: the system's. */
  readonly ca?: Bytes | undefined;
  /** A client certificate, with `key`. With auth enabled, its common name is the user. */
  readonly cert?: Bytes | undefined;
  readonly key?: Bytes | undefined;
  /** The name that the members' certificates must have. Default: the host of each endpoint. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate, so anybody can pose as a member. */
  readonly insecureSkipVerify?: boolean | undefined;
};

export type ConnectOptions = ClientOptions & {
  /**
   * Makes endpoints without a scheme use TLS. A function is called for each connection, so it can read renewed files.
   */
  readonly tls?: TlsOptions | (() => TlsOptions) | undefined;
};

/** Resolves when an endpoint is ready and the user is logged in. */
export async function connect(options: ConnectOptions = {}): Promise<Client> {
  return Client.connected(createClient(options), options);
}

/** Returns at once. Each call waits for a connection within its own timeout. */
export function createClient(options: ConnectOptions = {}): Client {
  const core = coreOptionsOf(options, options?.tls !== undefined, ["tls"]);
  const { tls, namespace } = options;
  if (tls !== undefined && core.endpoints.every((url) => /^(http|unix):/.test(url)))
    throw invalidArgument("TLS options were given, but no endpoint uses TLS: write https:// or leave the scheme out");
  const fixed = typeof tls === "function" ? undefined : connectionOptionsOf(tls ?? {});
  const dial = grpcDial({ tls: () => fixed ?? connectionOptionsOf((tls as () => TlsOptions)()) });
  return new Client({ core, dial, namespace });
}

function connectionOptionsOf(tls: TlsOptions): ConnectionOptions {
  checkOptions(tls, ["ca", "cert", "key", "serverName", "insecureSkipVerify"]);
  const { serverName, insecureSkipVerify } = tls;
  const [ca, cert, key] = (["ca", "cert", "key"] as const).map((name) => pemOf(tls[name], name));
  const caFault = ca === undefined ? undefined : certificatesFault(ca);
  if (caFault !== undefined) throw invalidArgument(`tls.ca ${caFault}`);
  if ((cert === undefined) !== (key === undefined)) throw invalidArgument("tls.cert and tls.key go together");
  const pair = cert === undefined || key === undefined ? undefined : readKeyPair(cert, key);
  if (pair !== undefined && "fault" in pair) throw invalidArgument(`tls.${pair.in} ${pair.fault}`);
  return {
    ...pair,
    ...(ca === undefined ? {} : { ca }),
    ...(serverName === undefined ? {} : { servername: serverName }),
    rejectUnauthorized: insecureSkipVerify !== true,
  };
}

function pemOf(given: Bytes | undefined, name: string): string | undefined {
  if (given === undefined) return undefined;
  const text = textOf(bytesOf(given, `option tls.${name}`));
  if (!text.includes("-----BEGIN")) throw invalidArgument(`tls.${name} must be the PEM text itself, not a file name`);
  return text;
}
