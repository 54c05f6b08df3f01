/**
 * The plan of a cluster lists its machines and ports, and is stored as cluster.json. This file validates every name and
 * address in a plan. It rejects any character that has a special meaning in a path, a shell, systemd or YAML.
 */
import { messageOf } from "@quorate/base";
import { quote } from "@quorate/flags";
import { canonicalAddress } from "@quorate/tls";
import { usageError } from "../ctl/failure.ts";

export type Member = {
  readonly name: string;
  /** The member advertises the first address. Its certificate lists all of them. */
  readonly addresses: readonly [string, ...string[]];
  readonly isReplica: boolean;
};

export type Plan = {
  readonly members: readonly Member[];
  /** The address of the machine that runs the backup. */
  readonly admin: string;
  readonly ports: Readonly<Record<"client" | "peer" | "metrics", number>>;
};

/** The common name of every member's certificate, and so the members' user name. */
export const MEMBER_USER = "quorate-member";
/** These users have the role root. */
export const SYSTEM_USERS: readonly string[] = ["root", MEMBER_USER, "backup"];

const FORMAT = 1;
const RESERVED = [...SYSTEM_USERS, "admin", "ca"];
/** X.509 limits a common name to 64 characters. */
const NAME = /^[a-z\d][\w.-]{0,63}$/i;
const HOST_NAME = /^(?=.{1,253}$)\w[\w-]{0,62}(\.\w[\w-]{0,62})*$/;
const MAX_PORT = 65_535;

/**
 * Validates the name of a member or an application. Reserved names are rejected in upper case too, because names become
 * file names and some file systems ignore case.
 */
export function parseName(name: string): string {
  if (typeof name !== "string" || !NAME.test(name))
    throw usageError(
      `${quote(String(name))} is not a valid name: use up to 64 letters, digits, ".", "_" or "-", and begin with a letter or a digit`,
    );
  if (RESERVED.includes(name.toLowerCase())) throw usageError(`the name ${name} is reserved: choose another one`);
  return name;
}

/** Returns the canonical spelling of an IP address or a host name. */
export function parseAddress(given: string): string {
  const text = String(given ?? "")
    .toLowerCase()
    .replace(/^\[(.*)\]$|\.$/, "$1");
  const url = `http://${hostPort(text, 1)}`;
  // URL rewrites ambiguous forms of IPv4, such as 10.1 and 010.0.0.1, so the comparison rejects them.
  const isValid =
    URL.canParse(url) &&
    (text.includes(":") ? /^[\da-f:.]+$/.test(text) : HOST_NAME.test(text) && new URL(url).hostname === text);
  if (!isValid)
    throw usageError(`${quote(text)} is not an IP address or a host name: give it without a scheme or a port`);
  const address = canonicalAddress(text);
  if (/^[0:.]+$/.test(address)) throw usageError(`other machines cannot connect to the address ${address}`);
  return address;
}

export function parsePort(given: string, name: string): number {
  if (!/^[1-9]\d*$/.test(given) || Number(given) > MAX_PORT)
    throw usageError(`${name} must be a port from 1 to ${MAX_PORT}, not ${quote(given)}`);
  return Number(given);
}

/** Parses `NAME=ADDRESS[,ADDRESS...]`. As in `--initial-cluster`, commas may also separate the members. */
export function parseMembers(words: readonly string[], isReplica = false): Member[] {
  return words
    .flatMap((word) => word.split(/,(?=[^,]*=)/))
    .map((word) => {
      const [, name, addresses] = /^([^=]*)=(.+?),?$/s.exec(word) ?? [];
      if (name === undefined) throw usageError(`give a member as NAME=ADDRESS, not ${quote(word)}`);
      return memberOf(name, addresses!.split(","), isReplica);
    });
}

function memberOf(name: string, [first = "", ...others]: readonly string[], isReplica: boolean): Member {
  return { name: parseName(name), addresses: [parseAddress(first), ...others.map(parseAddress)], isReplica };
}

/** Throws a usage error unless the plan's members can form a cluster. */
export function checkPlan(plan: Plan): Plan {
  const { members, ports } = plan;
  if (votersOf(plan).length === 0) throw usageError("a cluster needs at least one voting member, such as m1=10.0.0.1");
  checkUnique(
    "two members have the name",
    members.map(({ name }) => name.toLowerCase()),
  );
  checkUnique(
    "two members have the address",
    members.map(({ addresses }) => addresses[0]),
  );
  checkUnique("two kinds of traffic have the port", Object.values(ports));
  return plan;
}

function checkUnique(problem: string, values: readonly (string | number)[]): void {
  const repeated = values.find((value, i) => values.indexOf(value) !== i);
  if (repeated !== undefined) throw usageError(`${problem} ${repeated}`);
}

/**
 * Returns the members whose connections a peer may refuse. A peer accepts a connection only from an address in the
 * connecting member's certificate. If a cluster mixes IPv4 and IPv6, its members connect over both. So each member
 * needs either a host name, or both an IPv4 and an IPv6 address.
 */
export function membersLackingAddresses({ members }: Plan): Member[] {
  const advertised = members.map(({ addresses }) => kindOf(addresses[0])).filter((kind) => kind !== "name");
  return members.filter(({ addresses }) => {
    const own = addresses.map(kindOf);
    return !own.includes("name") && advertised.some((kind) => !own.includes(kind));
  });
}

/**
 * Returns the further addresses of a member that also apply to its next machine, such as those of a load balancer.
 * An IP address that no other member lists is taken to belong to the old machine.
 */
export function lastingAddresses({ members }: Plan, { name, addresses }: Member): string[] {
  const ofOthers = members.flatMap((one) => (one.name === name ? [] : one.addresses));
  return addresses.slice(1).filter((address) => kindOf(address) === "name" || ofOthers.includes(address));
}

export function kindOf(address: string): "ipv4" | "ipv6" | "name" {
  if (address.includes(":")) return "ipv6";
  return /^[\d.]+$/.test(address) ? "ipv4" : "name";
}

export function planText(plan: Plan): string {
  return `${JSON.stringify({ format: FORMAT, ...plan }, null, 2)}\n`;
}

/** Operators may edit the file, so it gets the same checks as a command line. */
export function parsePlan(text: string, path: string): Plan {
  try {
    const { format, members, admin, ports } = JSON.parse(text) as Plan & { readonly format: unknown };
    if (format !== FORMAT) throw new Error(`its format is ${format}, but this release reads format ${FORMAT}`);
    if (!Array.isArray(members) || !members.every((member) => Array.isArray(member?.addresses)))
      throw new Error('"members" must be a list, in which each member has a list of "addresses"');
    const port = (name: keyof Plan["ports"]): number => parsePort(String(ports?.[name]), `ports.${name}`);
    return checkPlan({
      members: members.map(({ name, addresses, isReplica }: Member) => memberOf(name, addresses, isReplica === true)),
      admin: parseAddress(admin),
      ports: { client: port("client"), peer: port("peer"), metrics: port("metrics") },
    });
  } catch (error) {
    throw usageError(`cannot use ${path}: ${messageOf(error)}`);
  }
}

export function votersOf({ members }: Plan): Member[] {
  return members.filter(({ isReplica }) => !isReplica);
}

export function endpointsOf(plan: Plan): string[] {
  return votersOf(plan).map(({ addresses }) => `https://${hostPort(addresses[0], plan.ports.client)}`);
}

export function hostPort(address: string, port: number): string {
  return `${address.includes(":") ? `[${address}]` : address}:${port}`;
}
