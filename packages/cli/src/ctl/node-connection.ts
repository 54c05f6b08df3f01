/** Turns the connection flags into a connected client. */
import { readFileSync } from "node:fs";
import { messageOf } from "@quorate/base";
import {
  type Client,
  type ConnectOptions,
  connect,
  type EndpointStatus,
  refusedCertificate,
  resolveSrv,
  type TlsOptions,
} from "@quorate/client";
import type { Context } from "./command.ts";
import { ConnectFailure, hasCode, usageError } from "./failure.ts";
import type { Globals } from "./global-flags.ts";

type Options = Awaited<ReturnType<Context["connectOptions"]>>;

const DEFAULT_ENDPOINTS = ["127.0.0.1:2379"];
/** The client's error messages name TLS options, such as `tls.ca`. This table translates the options to flags. */
const TLS_FLAGS: Readonly<Record<string, string>> = { ca: "--cacert", cert: "--cert", key: "--key" };

export async function connectOptionsOf(globals: Globals, { askSecret, out }: Context): Promise<Options> {
  const report = ({ url, state, problem }: EndpointStatus): void => out.note(`${url}: ${state} ${problem}`.trim());
  if (globals.endpoints?.length === 0) throw usageError("--endpoints is empty");
  const { endpoints = DEFAULT_ENDPOINTS, tls } = await endpointsOf(globals);
  return {
    endpoints: typeof endpoints === "string" ? [endpoints] : endpoints,
    tls,
    ...(await loginOf(globals, askSecret)),
    timeoutMs: globals.commandTimeout,
    connectTimeoutMs: globals.dialTimeout,
    sync: false,
    onEndpointChange: globals.debug ? report : undefined,
  };
}

function endpointsOf(globals: Globals): Promise<ConnectOptions> {
  const { endpoints, discoverySrv: domain, discoverySrvName: serviceName, insecureDiscovery: insecure } = globals;
  if (domain && endpoints !== undefined) throw usageError("give only one of --endpoints and --discovery-srv");
  const srv = domain ? { domain, serviceName, insecure } : undefined;
  return resolveSrv({ endpoints, srv, tls: tlsOf(globals), connectTimeoutMs: globals.dialTimeout });
}

/** Connects, or throws an error with advice. Without --dial-timeout, it gives up once every endpoint has failed. */
export async function connectOrExplain(options: Options): Promise<Client> {
  const problems = new Map<string, string>();
  const allDown = new AbortController();
  const onEndpointChange = (status: EndpointStatus): void => {
    options.onEndpointChange?.(status);
    if (status.state === "down") problems.set(status.url, status.problem);
    else problems.delete(status.url);
    if (problems.size === new Set(options.endpoints).size && options.connectTimeoutMs === undefined) allDown.abort();
  };
  try {
    const signal = AbortSignal.any([allDown.signal, ...(options.signal ? [options.signal] : [])]);
    return await connect({ ...options, onEndpointChange, signal });
  } catch (error) {
    options.signal?.throwIfAborted();
    if (hasCode(error, "InvalidArgument"))
      throw usageError(error.message.replaceAll(/tls\.(ca|cert|key)\b/g, (_, name: string) => TLS_FLAGS[name]!));
    if (!hasCode(error, "Aborted") && !(hasCode(error, "Unavailable") && problems.size > 0)) throw error;
    const lines = [...problems].map(([url, problem]) => `cannot connect to ${url}: ${problem}`);
    throw new ConnectFailure([...lines, adviceOn(lines.join(), options)].join("\n"), [...problems.values()]);
  }
}

function adviceOn(problems: string, { endpoints }: ConnectOptions): string {
  if (/requires? a (trusted )?client certificate/.test(problems)) return "Give one with --cert and --key.";
  const refused = refusedCertificate(problems);
  if (refused === "client")
    return "The client certificate is the one in --cert and --key, or in ETCDCTL_CERT and ETCDCTL_KEY.";
  const forTls = "For TLS, give the cluster's CA with --cacert.";
  if (problems.includes("trusted CA")) return forTls;
  if (problems.includes("altnames"))
    return "In --endpoints, use a name or address that the member's certificate lists.";
  if (refused === "member")
    return "`quorate status` shows the dates. A member loads a new --cert-file and --key-file without a restart.";
  if (problems.includes("accept the client certificate"))
    return "The member's log says whether it refused the certificate in --cert, for example as revoked.";
  if (problems.includes("need https")) return `${forTls} \`quorate status\` shows whether a member is catching up.`;
  return endpoints === DEFAULT_ENDPOINTS
    ? "Start a cluster with `quorate dev`, or name one with --endpoints or ETCDCTL_ENDPOINTS."
    : "Check --endpoints or ETCDCTL_ENDPOINTS. To wait for a member that is starting or far away, give --dial-timeout.";
}

export function tlsOf({
  cacert,
  cert,
  key,
  insecureTransport,
  insecureSkipTlsVerify,
}: Globals): TlsOptions | undefined {
  if (!cacert && !cert && !key && insecureTransport && !insecureSkipTlsVerify) return undefined;
  return {
    ca: readPem("--cacert", cacert),
    cert: readPem("--cert", cert),
    key: readPem("--key", key),
    insecureSkipVerify: insecureSkipTlsVerify,
  };
}

function readPem(flag: string, path: string | undefined): string | undefined {
  if (!path) return undefined;
  if (path.includes("-----BEGIN")) throw usageError(`${flag} must be the name of a file, not its content`);
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    throw usageError(`cannot read ${flag}: ${messageOf(error)}`);
  }
  if (!text.includes("-----BEGIN")) throw usageError(`${flag}: ${path} is not a PEM file`);
  return text;
}

async function loginOf(
  { user, password, authJwtToken }: Globals,
  askSecret: Context["askSecret"],
): Promise<Pick<ConnectOptions, "user" | "password" | "token">> {
  const token = authJwtToken || undefined;
  if (!user) {
    if (password) throw usageError("a password was given, but no --user");
    return { token };
  }
  // As in etcdctl, a name may contain a colon if the password is given separately.
  if (password) return { user, password, token };
  const colon = user.indexOf(":");
  if (colon >= 0) return { user: user.slice(0, colon), password: user.slice(colon + 1), token };
  const typed = await askSecret("Password: ");
  if (typed === undefined) throw usageError("there is no terminal to ask for the password: set ETCDCTL_PASSWORD");
  return { user, password: typed, token };
}
