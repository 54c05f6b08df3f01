/**
 * Chooses the ports of a local cluster, and saves them in the cluster's directory. Every later start must use the same
 * ports, because the peer URLs are part of the replicated state.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { pathExists, replaceFile } from "@quorate/files";

export type Ports = {
  readonly client: readonly number[];
  readonly peer: readonly number[];
  /** This many members at the end of the lists are read replicas. */
  readonly replicas?: number;
};

/** The cluster size and base port that the user gave on the command line. */
export type Layout = {
  readonly members?: number | undefined;
  readonly replicas?: number | undefined;
  readonly basePort?: number | undefined;
};

const DEFAULT_MEMBERS = 3;
const MAX_PORT = 65_535;

export function voterCount({ client, replicas = 0 }: Ports): number {
  return client.length - replicas;
}

/** Returns the name of the member at index `i`, which is also that of its directory. */
export function memberName(ports: Ports, i: number): string {
  const voters = voterCount(ports);
  return i < voters ? `member-${i + 1}` : `replica-${i - voters + 1}`;
}

/** Returns the ports saved by an earlier start, or chooses new ports. Throws if a needed port is in use. */
export async function portsFor(dataDir: string, layout: Layout, preferred: Ports): Promise<Ports> {
  const file = join(dataDir, "cluster.json");
  const { members = DEFAULT_MEMBERS, replicas = 0, basePort } = layout;
  if (pathExists(file)) {
    const ports = readPorts(file);
    checkLayout(ports, layout, dataDir);
    await requireFree(ports, `the cluster in ${dataDir} needs it. Is that cluster running already?`);
    if (replicas <= (ports.replicas ?? 0)) return ports;
    return savePorts(file, { ...(await findFree(ports, voterCount(ports) + replicas)), replicas });
  }
  const count = members + replicas;
  const ports = basePort === undefined ? await findFree(preferred, count) : consecutive(basePort, count);
  await requireFree(ports, "choose other ports with --port");
  return savePorts(file, replicas === 0 ? ports : { ...ports, replicas });
}

async function savePorts(file: string, ports: Ports): Promise<Ports> {
  await replaceFile(file, JSON.stringify(ports), 0o666);
  return ports;
}

function readPorts(file: string): Ports {
  const text = readFileSync(file, "utf8");
  const isList = (ports: unknown): boolean => Array.isArray(ports) && ports.length > 0 && ports.every(Number.isInteger);
  try {
    const ports = JSON.parse(text) as Ports;
    const { client, peer, replicas = 0 } = ports;
    const hasVoters = Number.isInteger(replicas) && replicas >= 0 && replicas < client.length;
    if (isList(client) && isList(peer) && client.length === peer.length && hasVoters) return ports;
  } catch {
    // Invalid JSON gets the same error as invalid contents, below.
  }
  throw new Error(`${file} does not list the ports of a local cluster: use another directory`);
}

function checkLayout(ports: Ports, layout: Layout, dir: string): void {
  const { client, replicas: kept = 0 } = ports;
  const voters = voterCount(ports);
  const { members = voters, replicas = kept, basePort = client[0] } = layout;
  if (replicas < kept)
    throw new Error(
      `the cluster in ${dir} has --replicas ${kept}, which can only grow: leave the option out, or use another directory`,
    );
  if (members === voters && basePort === client[0]) return;
  throw new Error(
    `the cluster in ${dir} was created with --members ${voters} and port ${client[0]}, which cannot change: ` +
      "leave the options out, or use another directory",
  );
}

/** Assigns two consecutive ports to each member: first its client port, then its peer port. */
function consecutive(basePort: number, members: number): Ports {
  if (basePort + 2 * members - 1 > MAX_PORT)
    throw new Error(`the ${2 * members} ports from ${basePort} on exceed ${MAX_PORT}: choose a lower --port`);
  const client = Array.from({ length: members }, (_, i) => basePort + 2 * i);
  return { client, peer: client.map((port) => port + 1) };
}

/** Picks the preferred ports. If a port is in use, or a member has no preferred port, it picks the next free port. */
async function findFree(preferred: Ports, members: number): Promise<Ports> {
  const ports = { client: [] as number[], peer: [] as number[] };
  for (let i = 0; i < members; i++) {
    for (const kind of ["client", "peer"] as const) {
      let port = preferred[kind][i] ?? ports[kind][i - 1]!;
      while (ports.client.includes(port) || ports.peer.includes(port) || !(await isFree(port))) port++;
      ports[kind].push(port);
    }
  }
  return ports;
}

async function requireFree({ client, peer }: Ports, advice: string): Promise<void> {
  for (const port of [...client, ...peer])
    if (!(await isFree(port))) throw new Error(`port ${port} is in use: ${advice}`);
}

/** Resolves to false if the port is in use. Rejects if binding fails for another reason, such as a privileged port. */
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(false) : reject(error),
    );
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
