/** `connect` for Node, Bun and Deno. */
import { isIP } from "node:net";
import { type ConnectionOptions, checkServerIdentity, getCACertificates, rootCertificates } from "node:tls";
import { certificatesFault, readKeyPair } from "@quorate/tls";
import { type Bytes, bytesOf, checkOptions, textOf } from "../bytes.ts";
import { Client } from "../client.ts";
import { invalidArgument } from "../core/errors.ts";
import { bound } from "../observe/context.ts";
import { Tracing } from "../observe/tracing.ts";
import { checkNoPath, grpcDial } from "./node-grpc.ts";
import { discover, type SrvOptions } from "./node-srv.ts";
import { CLIENT_OPTIONS, type ClientOptions, coreOptionsOf } from "./options.ts";

/** Certificates and keys are PEM text, not file names. */
export type TlsOptions = {
  /**
   * The CAs to trust. The default is the system's CAs plus those in `NODE_EXTRA_CA_CERTS`. If the system has no CAs,
   * Node's built-in CAs replace them.
   */
  readonly ca?: Bytes | undefined;
  /** A client certificate, which also requires `key`. If auth is enabled, its common name is the user name. */
  readonly cert?: Bytes | undefined;
  readonly key?: Bytes | undefined;
  /** The name that the members' certificates must have. Default: the host of each endpoint. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate, so anybody can pose as a member. */
  readonly insecureSkipVerify?: boolean | undefined;
};

export type ConnectOptions = ClientOptions & {
  /**
   * The TLS settings. With this option, endpoints without a scheme use TLS. If it is a function, it is called for each
   * connection, so that it can read renewed certificates.
   */
  readonly tls?: TlsOptions | (() => TlsOptions) | undefined;
  /**
   * A domain whose SRV records replace `endpoints`. `connect` looks up the records once. `createClient` does not accept
   * this option.
   */
  readonly srv?: string | SrvOptions | undefined;
};

/**
 * Resolves when an endpoint is ready and the user is logged in.
 * @example
 * import { connect } from "quorate/client";
 *
 * await using db = await connect({ endpoints: ["127.0.0.1:2379"] });
 * await db.put("greeting", "hello");
 * console.log((await db.get("greeting"))?.text()); // prints hello
 */
export async function connect(options: ConnectOptions = {}): Promise<Client> {
  return Client.connected(createClient(options?.srv === undefined ? options : await resolveSrv(options)), options);
}

/** Creates a client without waiting for a connection. Each call waits for a connection within its own timeout. */
export function createClient(options: ConnectOptions = {}): Client {
  checkOptions(options, CLIENT_OPTIONS, ["tls", "srv"]);
  const core = coreOptionsOf(options, options.tls !== undefined);
  const { tls, namespace, srv } = options;
  core.endpoints.forEach(checkNoPath);
  if (srv !== undefined) throw invalidArgument("createClient cannot wait for SRV records: use connect");
  if (tls !== undefined && core.endpoints.every(isPlain))
    throw invalidArgument("TLS options were given, but no endpoint uses TLS: write https:// or leave the scheme out");
  const fixed = typeof tls === "function" ? undefined : connectionOptionsOf(tls ?? {});
  const ask = bound(tls as () => TlsOptions);
  const current = (): ConnectionOptions => {
    const given = fixed ?? connectionOptionsOf(ask());
    return { ...given, ca: given.ca ?? (given.rejectUnauthorized === false ? [] : defaultCas()) };
  };
  return new Client({ core, dial: grpcDial({ tls: current }), namespace, tracing: new Tracing(options.openTelemetry) });
}

/** @internal Resolves the option `srv`, if it is given, and replaces it with endpoints and a TLS server name. */
export async function resolveSrv({ srv, ...options }: ConnectOptions): Promise<ConnectOptions> {
  if (srv === undefined) return options;
  if (options.endpoints !== undefined) throw invalidArgument("give either endpoints or srv");
  const { endpoints, serverName } = await discover(srv, options);
  if (endpoints.every(isPlain)) return { ...options, endpoints, tls: undefined };
  if (serverName === undefined) return { ...options, endpoints };
  const { tls = {} } = options;
  const named = (given: TlsOptions): TlsOptions => ({ ...given, serverName: given.serverName ?? serverName });
  return { ...options, endpoints, tls: typeof tls === "function" ? () => named(tls()) : named(tls) };
}

function isPlain(url: string): boolean {
  return /^(http|unix):/.test(url);
}

/** Falls back on Node's built-in CAs, because slim container images have no CA files. */
function defaultCas(): string[] {
  const system = getCACertificates("system");
  return [...(system.length > 0 ? system : rootCertificates), ...getCACertificates("extra")];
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
    ...(serverName === undefined ? {} : nameCheckOf(serverName)),
    rejectUnauthorized: insecureSkipVerify !== true,
  };
}

/** Returns the options that check the server's certificate against `name`. An IP address must not be sent as SNI. */
function nameCheckOf(name: string): ConnectionOptions {
  if (typeof name !== "string" || name === "") throw invalidArgument("tls.serverName must be a host name");
  if (isIP(name) === 0) return { servername: name };
  return { checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate) };
}

function pemOf(given: Bytes | undefined, name: string): string | undefined {
  if (given === undefined) return undefined;
  const text = textOf(bytesOf(given, `option tls.${name}`));
  if (!text.includes("-----BEGIN")) throw invalidArgument(`tls.${name} must be the PEM text itself, not a file name`);
  return text;
}
