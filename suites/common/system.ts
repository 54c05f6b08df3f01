/**
 * A system under comparison: a `LabCluster` of any binary that takes etcd's flags. It adds what the suites need:
 * members addressed by name, a binary that may change at each restart, and a report of unexpected exits.
 */
import { existsSync, mkdirSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LabCluster, type LabMember } from "@quorate/harness";
import { tempFolder } from "@quorate/testkit";
import { allEnded } from "./all-ended.ts";

/** How to start a server: the binary, and flags besides those that form the cluster. */
export type Recipe = { readonly label: string; readonly binary: string; readonly args?: readonly string[] };

/** Generous, because the suites keep the machine busy. */
const WITHIN_MS = 120_000;
const MEMORY_FOLDER = "/dev/shm";
/** Six members with a WAL of 64 MiB each, and space to write. */
const MIN_FREE_BYTES = 2 ** 31;

export class System extends LabCluster {
  readonly label: string;
  readonly #recipe: Recipe;
  readonly #mayEnd = new Set<string>();

  constructor(recipe: Recipe, size: number) {
    const flags = ["--initial-cluster-token=quorate-clients"];
    super({ mode: "spawned", size, flags, root: tempFolder(dataFolder()), withinMs: WITHIN_MS });
    this.#recipe = recipe;
    this.label = recipe.label;
  }

  /** Starts the initial members; resolves when all of them serve. */
  async startAll(): Promise<void> {
    await Promise.all((await this.placeAll()).map((member) => this.startMember(member, "new")));
  }

  /** Returns the endpoints of all members that were started, even if they have exited. */
  get endpoints(): string {
    return this.running.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",");
  }

  /** The first member's client port. */
  get port(): number {
    return this.members[0]!.place.clientPort;
  }

  /**
   * Starts a member of a new cluster, or one beside `others`; resolves when it serves. Its log is NAME.LABEL.log.
   * @throws if it exits, or is not ready in time.
   */
  async startMember(
    member: LabMember,
    others: "new" | readonly LabMember[],
    recipe: Recipe = this.#recipe,
  ): Promise<void> {
    const { name, dataDir } = member.place;
    mkdirSync(dataDir, { mode: 0o700, recursive: true });
    member.use([recipe.binary], { logFile: join(this.root, `${name}.${recipe.label}.log`), spawn: { cwd: this.root } });
    this.#mayEnd.delete(name);
    const isOther = (other: LabMember): boolean => other !== member;
    if (others === "new") await this.boot(member, recipe.args);
    else await this.join(member, others.filter(isOther), recipe.args);
    await member.loggedReady();
  }

  member(name: string): LabMember {
    const member = this.members.find(({ place }) => place.name === name);
    if (member === undefined) throw new Error(`there is no member ${name}`);
    return member;
  }

  /** Terminates a member and starts it, or another program, on its data; resolves when it serves. */
  async restart(name: string, recipe?: Recipe): Promise<void> {
    await this.terminate(name);
    await this.startMember(this.member(name), this.members, recipe);
  }

  /** Does nothing if the member has exited. */
  async terminate(name: string, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    this.mayEnd(name);
    this.signal(name, signal);
    await this.ended(name);
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.member(name).process.child.kill(signal);
  }

  /** `deaths` ignores this member until its next start. */
  mayEnd(name: string): void {
    this.#mayEnd.add(name);
  }

  /** Waits until a member exits, and returns its exit code or signal. */
  ended(name: string): Promise<number | string> {
    const member = this.member(name);
    return member.wait(`${this.label} ${name} exits`, () => member.exitStatus);
  }

  /** The members that exited unexpectedly, with the end of their logs; empty if there are none. */
  deaths(): string {
    return this.members
      .filter(({ place, exitStatus }) => exitStatus !== undefined && !this.#mayEnd.has(place.name))
      .map((member) => `${this.label} ${member.place.name} exited with ${member.exitStatus}:\n${member.lastLines()}`)
      .join("\n");
  }
}

/** Prefers memory: the suites compare responses, and waiting for a disk would take most of their time. */
function dataFolder(): string {
  if (!existsSync(MEMORY_FOLDER)) return tmpdir();
  const { bavail, bsize } = statfsSync(MEMORY_FOLDER);
  return bavail * bsize >= MIN_FREE_BYTES ? MEMORY_FOLDER : tmpdir();
}

/** Starts the same cluster from each recipe, with the flags `args`, and stops both after `use`. */
export async function withSystems<T>(
  recipes: readonly [Recipe, Recipe],
  { size, args = [] }: { readonly size: number; readonly args?: readonly string[] },
  use: (systems: readonly [System, System]) => Promise<T>,
): Promise<T> {
  const systems = recipes.map((recipe) => new System({ ...recipe, args }, size)) as [System, System];
  try {
    await allEnded(systems.map((system) => system.startAll()));
    return await use(systems);
  } finally {
    await Promise.all(systems.map((system) => system.stop()));
  }
}

export function deathsOf(systems: readonly System[]): string {
  return systems.map((system) => system.deaths()).join("");
}
