/** Parses the endpoints that users configure and that members advertise into the complete URLs that the pool uses. */
import { type MemberUrl, parseMemberUrl } from "@quorate/base";
import type { Member } from "@quorate/proto";
import { invalidArgument } from "../errors.ts";

const DEFAULT_PORT = 2379;
const SCHEME = /^(https?:\/\/|unixs?:|[a-z][a-z\d+.-]*:\/\/)/i;

/**
 * Turns `host`, `host:port` or a URL into a complete URL. The port defaults to 2379 if the text has no scheme, and
 * otherwise to 80 or 443.
 */
export function endpointUrl(text: string, isTls: boolean): string {
  const given = text.trim();
  if (/^unixs?:/i.test(given)) return parseEndpoint(given.replace(/^(unixs?:)(?!\/)/i, "$1//")).text;
  const hasScheme = SCHEME.test(given);
  const [url, path] = splitPath(hasScheme ? given : `${isTls ? "https" : "http"}://${given}`);
  const schemePort = /^https/i.test(url) ? 443 : 80;
  const hasPort = /\/\/.*:[^\]]*$/.test(url);
  const parsed = parseEndpoint(hasPort ? url : `${url}:${hasScheme ? schemePort : DEFAULT_PORT}`);
  if (parsed.host === "") throw invalidArgument(`the endpoint ${JSON.stringify(text)} has no host`);
  return parsed.text + path.replace(/\/+$/, "");
}

/** Parses the address of an endpoint. It ignores any path, such as that of a JSON gateway behind a reverse proxy. */
export function parseEndpoint(url: string): MemberUrl {
  // Check this first, because the parser's error message could include the password.
  if (/^https?:\/\/[^/]*@/i.test(url)) throw invalidArgument("an endpoint must not contain a user name or password");
  const parsed = parseMemberUrl(splitPath(url)[0]);
  if ("problem" in parsed) throw invalidArgument(`invalid endpoint: ${parsed.problem}`);
  return parsed.value;
}

/** Splits a URL into its address and its HTTP path. The path is empty for a unix socket. */
export function splitPath(url: string): [address: string, path: string] {
  const [, address = url, path = ""] = /^(https?:\/\/[^/]*)(.*)$/is.exec(url) ?? [];
  return [address, path];
}

/** Returns the client URLs of all started voters, or with `ofReplicas` those of all started read replicas. */
export function clientUrlsOf(members: readonly Member[], ofReplicas: boolean): MemberUrl[] {
  return members
    .filter(({ name, isLearner, isReplica }) => name !== "" && (ofReplicas ? isReplica : !isLearner))
    .flatMap(({ clientURLs }) => clientURLs.map(parseMemberUrl))
    .flatMap((parsed) => ("value" in parsed ? [parsed.value] : []));
}

/** Returns true if two URLs name the same listener. */
export function isSameAddress(a: MemberUrl, b: MemberUrl): boolean {
  const hostOf = ({ host }: MemberUrl): string => (host === "localhost" ? "127.0.0.1" : host);
  return hostOf(a) === hostOf(b) && a.port === b.port && a.socket === b.socket;
}
