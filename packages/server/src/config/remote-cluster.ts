/** The flags that say how to reach another cluster's client ports. Discovery and --join each have a set. */
import { type FlagValues, type MemberUrl, type Parsed, parseUrls } from "@quorate/flags";
import type { RemoteCluster } from "../start/discovery/discovery.ts";

type Access = Omit<RemoteCluster, `${string}Ms` | "skipsVerification">;

/** Reads the endpoints and credentials. An endpoint without a scheme uses TLS if a TLS flag or `prefersTls` is set. */
export function accessOf(
  values: FlagValues,
  prefix: RemoteCluster["prefix"],
  endpointsFlag: string,
  prefersTls: boolean,
): Parsed<Access> {
  const text = (name: string): string => values.text(`${prefix}-${name}`);
  const [certFile, keyFile, caFile] = [text("cert"), text("key"), text("cacert")];
  if ((certFile === "") !== (keyFile === "")) {
    return { problem: `--${prefix}-cert and --${prefix}-key must both be present[key: ${keyFile}, cert: ${certFile}]` };
  }
  const scheme = prefersTls || certFile !== "" || caFile !== "" ? "https" : "http";
  const endpoints: MemberUrl[] = [];
  for (const given of values.texts(endpointsFlag)) {
    const parsed = parseUrls(given.includes("://") ? given : `${scheme}://${given}`);
    if ("problem" in parsed) return { problem: `--${endpointsFlag}: ${parsed.problem}` };
    const url = parsed.value[0]!;
    if (url.socket !== undefined) return { problem: `--${endpointsFlag}: not an address with a port: ${given}` };
    endpoints.push(url);
  }
  return { value: { prefix, endpoints, certFile, keyFile, caFile, ...credentialsOf(text("user"), text("password")) } };
}

/** Accepts NAME:PASSWORD, as etcdctl does. */
function credentialsOf(user: string, password: string): Pick<Access, "user" | "password"> {
  const at = user.indexOf(":");
  if (password !== "" || at < 0) return { user, password };
  return { user: user.slice(0, at), password: user.slice(at + 1) };
}
