/**
 * Runs the client suite. By default each test runs against Quorate over both transports, and against two versions of
 * etcd over one transport each. `CLIENT_SUITE` selects servers, such as `3.5,3.7` or `quorate`, and runs each selected
 * server over both transports.
 */
import assert from "node:assert/strict";
import { before, describe, it, type TestContext } from "node:test";
import { ETCD_RELEASES, type LabMember, suiteCluster } from "@quorate/harness";
import { type Client, ClientError, type ClientErrorCode, type ClientOptions } from "../api.ts";
import { connect as connectWithFetch } from "../transport/fetch-connect.ts";
import { connect } from "../transport/node-connect.ts";

type Server = { readonly name: string; readonly program?: readonly string[]; readonly skip: string | false };
type Transport = { readonly name: string; readonly connect: (options: ClientOptions) => Promise<Client> };

export type Target = {
  /** "quorate", or a release line of etcd. */
  readonly server: string;
  readonly transport: string;
  /** What `LabCluster` needs to start this kind of server. */
  readonly lab: { readonly mode: "spawned"; readonly program?: readonly string[] };
  /** Connects with timeouts that suit a busy machine, and closes the client after the test. */
  readonly connect: (t: TestContext, options: ClientOptions) => Promise<Client>;
};

/** One member that the tests of a file share. */
export type SharedServer = {
  readonly member: () => LabMember;
  readonly endpoint: () => string;
  readonly connect: (t: TestContext, options?: ClientOptions) => Promise<Client>;
  /** Like `connect`, and deletes all keys. */
  readonly empty: (t: TestContext) => Promise<Client>;
};

const SERVERS: readonly Server[] = [
  { name: "quorate", skip: false },
  ...ETCD_RELEASES.filter(({ minor }) => minor !== "3.6").map(({ minor, ...rest }) => ({ name: minor, ...rest })),
];
const TRANSPORTS: readonly Transport[] = [
  { name: "gRPC", connect },
  { name: "fetch", connect: connectWithFetch },
];
const ETCD_TRANSPORTS: Readonly<Record<string, string>> = { "3.5": "fetch", "3.7": "gRPC" };

export const PATIENT_MS = 60_000;
/** The options for leases and locks that must not expire during a test. */
export const LONG = { ttl: 600 } as const;
/** Short raft timeouts are safe without peers. They make the member start sooner, and allow leases of one second. */
export const SINGLE_FLAGS: readonly string[] = ["--heartbeat-interval=20", "--election-timeout=200"];

/**
 * @param server "quorate", or a release line of etcd.
 */
export function isSelected(server: string): boolean {
  return process.env["CLIENT_SUITE"]?.split(",").includes(server) ?? true;
}

export function forEachTarget(title: string, body: (target: Target) => void): void {
  for (const server of SERVERS.filter(({ name }) => isSelected(name))) {
    const label = `${title}: ${server.program === undefined ? "Quorate" : `etcd ${server.name}`}`;
    if (server.skip !== false) describe(label, () => void it("all tests", { skip: server.skip }));
    else for (const one of transportsOf(server)) describe(`${label}, ${one.name}`, () => body(targetOf(server, one)));
  }
}

function transportsOf(server: Server): readonly Transport[] {
  const only = process.env["CLIENT_SUITE"] === undefined ? ETCD_TRANSPORTS[server.name] : undefined;
  return TRANSPORTS.filter(({ name }) => only === undefined || name === only);
}

function targetOf({ name, program }: Server, transport: Transport): Target {
  return {
    server: name,
    transport: transport.name,
    lab: { mode: "spawned", ...(program === undefined ? {} : { program }) },
    connect: async (t, options) => {
      const db = await transport.connect({ timeoutMs: PATIENT_MS, connectTimeoutMs: PATIENT_MS, ...options });
      t.after(() => db.close({ force: true }));
      return db;
    },
  };
}

export function sharedServer(target: Target, flags: readonly string[] = []): SharedServer {
  const cluster = suiteCluster({ ...target.lab, size: 1, flags: [...SINGLE_FLAGS, ...flags] });
  // etcd knows its leader before it has published its client URLs.
  before(() => member().loggedReady());
  const member = (): LabMember => cluster.members[0] ?? assert.fail("the server has not started");
  const endpoint = (): string => member().clientUrl;
  const connect: SharedServer["connect"] = (t, options) => target.connect(t, { endpoints: [endpoint()], ...options });
  const empty: SharedServer["empty"] = async (t) => {
    const db = await connect(t);
    await db.delete({ prefix: "" });
    return db;
  };
  return { member, endpoint, connect, empty };
}

/** Asserts that `work` fails with a `ClientError` of this code, and returns it. */
export async function failsWith(code: ClientErrorCode, work: Promise<unknown> | (() => unknown)): Promise<ClientError> {
  try {
    await (typeof work === "function" ? work() : work);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    assert.equal(error.code, code, `expected ${code}, got ${error.code}: ${error.message}`);
    return error;
  }
  assert.fail(`expected ${code}, but it succeeded`);
}

/** Collects the first `count` items, and then closes the source. */
export async function collect<T>(source: AsyncIterable<T>, count: number = Infinity): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) if (items.push(item) === count) break;
  return items;
}

/** Entries or events as "key=value". */
export function pairs(entries: Iterable<{ readonly key: string; text(): string }>): string[] {
  return [...entries].map((entry) => `${entry.key}=${entry.text()}`);
}

/** Resolves to the code of the signal's reason once it has fired. */
export async function fired(signal: AbortSignal): Promise<ClientErrorCode> {
  if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
  return (signal.reason as ClientError).code;
}

export function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}
