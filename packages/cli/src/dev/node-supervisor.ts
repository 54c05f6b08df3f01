/**
 * Runs a cluster on loopback: starts the members as processes, prints example commands, and stops the members
 * gracefully. A `Recipe` says which program to run and how.
 */
import type { ChildProcess } from "node:child_process";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { join, resolve } from "node:path";
import { counted } from "../ctl/text.ts";
import { type Layout, memberName, type Ports, portsFor, voterCount } from "./node-ports.ts";

const SLOW_START_MS = 30_000;
const POLL_MS = 50;
const LOG_TAIL_BYTES = 16_384;
/** A member that does not stop within this time is killed. */
const STOP_WITHIN_MS = 10_000;
/** These signals stop the cluster. Closing the terminal sends SIGHUP. */
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/**
 * Each member preloads this script, which emits a SIGTERM event inside the process when the IPC channel closes. A real
 * signal would kill a member at once on Windows, and a supervisor that is killed cannot send one. Worker threads also
 * load the script, but are unaffected because they have no IPC channel.
 */
const STOP_ON_DISCONNECT = `--import=data:text/javascript,${encodeURIComponent(`
  const stop = () => process.emit("SIGTERM", "SIGTERM") || process.kill(process.pid);
  if (process.send && !process.connected) stop();
  if (process.send) process.once("disconnect", stop).channel.unref();`)}`;

export type Recipe = {
  /** The ports to try first, unless the user has chosen ports. */
  readonly preferred: Ports;
  /** The command line of member `i`, which begins with Node. */
  readonly command: (i: number, ports: Ports, dataDir: string) => string[];
  /** Resolves to true if the member on this client port is serving and has a leader. Rejects if it is not listening. */
  readonly isReady: (port: number) => Promise<boolean>;
  /** Returns the example commands that are printed when the cluster is ready. */
  readonly welcome: (ports: Ports) => string;
};

export type RunOptions = Layout & { readonly say: Say };
type Say = (text: string) => void;

/** `ended` says how the process ended. */
type Member = { readonly child: ChildProcess; readonly port: number; readonly ended: Promise<string> };

/** Runs until a signal arrives. If a voter exits, it stops the others and rejects. */
export async function runCluster(recipe: Recipe, directory: string, { say, ...layout }: RunOptions): Promise<void> {
  const dataDir = resolve(directory);
  const ports = await portsFor(dataDir, layout, recipe.preferred);
  const count =
    counted(voterCount(ports), "member") + (ports.replicas ? ` and ${counted(ports.replicas, "read replica")}` : "");
  const members: Member[] = [];
  const polling = new AbortController();
  const interrupted = new Promise<undefined>((done) => {
    for (const signal of SIGNALS) process.on(signal, () => done(undefined));
  });
  try {
    say(`starting ${count} ...`);
    for (const i of ports.client.keys()) members.push(startMember(recipe, dataDir, ports, i));
    const ends = members.map((member) => member.ended);
    for (const end of ends.splice(voterCount(ports))) void end.then((how) => polling.signal.aborted || say(how));
    const ended = Promise.race([interrupted, ...ends]);
    const aborted = ended.then(() => polling.abort());
    if (await Promise.race([allReady(recipe, members, polling.signal, say), aborted]))
      say(`\nrunning ${count}; data and logs are in ${dataDir}\n\n${recipe.welcome(ports)}\n\nCtrl-C stops them.`);
    const failure = await ended;
    if (failure !== undefined) throw new Error(failure);
    say("\nstopping ...");
  } finally {
    await Promise.all(members.map(stopMember));
  }
  say("stopped; the data is kept for the next start");
}

function startMember(recipe: Recipe, dataDir: string, ports: Ports, i: number): Member {
  const name = memberName(ports, i);
  const label = name.replace("-", " ");
  const memberDir = join(dataDir, name);
  const log = openSync(`${memberDir}.log`, "a+");
  const earlierBytes = fstatSync(log).size;
  const [program = "", ...args] = recipe.command(i, ports, memberDir);
  const { spawn } = process.getBuiltinModule("node:child_process");
  // Each member gets its own process group, so that Ctrl-C reaches only the supervisor.
  const child = spawn(program, [STOP_ON_DISCONNECT, ...args], { stdio: ["ignore", log, log, "ipc"], detached: true });
  const ended = new Promise<string>((done) => {
    child.on("error", (error) => done(`${label} did not start: ${error.message}`));
    child.once("exit", (code, signal) => {
      const reason = fatalErrorIn(log, earlierBytes);
      done(`${label} ended (${signal ?? `exit code ${code}`})${reason ? `: ${reason}` : ""}; see ${memberDir}.log`);
    });
  }).finally(() => closeSync(log));
  return { child, port: ports.client[i]!, ended };
}

/** Returns the error with which a member has exited, if its log has one after the lines of earlier runs. */
function fatalErrorIn(log: number, earlierBytes: number): string | undefined {
  try {
    const tail = Buffer.alloc(LOG_TAIL_BYTES);
    const length = readSync(log, tail, 0, tail.length, Math.max(earlierBytes, fstatSync(log).size - tail.length));
    const line = /^\{"level":"fatal".*/m.exec(tail.toString("utf8", 0, length))?.[0];
    return line && (JSON.parse(line) as { error?: string }).error;
  } catch {
    // The message still names the log.
    return undefined;
  }
}

/** Waits until every member is ready or has exited. Returns false if `signal` fires first. */
async function allReady(
  { isReady }: Recipe,
  members: readonly Member[],
  signal: AbortSignal,
  say: Say,
): Promise<boolean> {
  const slow = setTimeout(() => say("not all members are ready yet; their logs may say why"), SLOW_START_MS).unref();
  for (const { child, port } of members)
    while (
      !signal.aborted &&
      (child.exitCode ?? child.signalCode) === null &&
      !(await isReady(port).catch(() => false))
    )
      await new Promise((next) => setTimeout(next, POLL_MS));
  clearTimeout(slow);
  return !signal.aborted;
}

async function stopMember({ child, ended }: Member): Promise<void> {
  const timer = setTimeout(() => child.kill("SIGKILL"), STOP_WITHIN_MS);
  if (child.connected) child.disconnect();
  await ended;
  clearTimeout(timer);
}
