/**
 * A system under comparison: a cluster of any binary that takes etcd's flags. It adds to the harness what the suites
 * need: members addressed by name, a binary that may change at each restart, and a report of unexpected exits.
 */
import { existsSync, mkdirSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { initialCluster, LabMember, type LabPlace, newPlace, urlOf } from "@quorate/harness";
import { makeFolder, removeFolder } from "./children.ts";

/** How to start a server: the binary, and flags besides those that form the cluster. */
export type Recipe = { readonly label: string; readonly binary: string; readonly args?: readonly string[] };

export type Place = LabPlace & { readonly clientUrl: string; readonly peerUrl: string };

/** Generous, because the suites keep the machine busy. */
const WITHIN_MS = 120_000;
const MEMORY_FOLDER = "/dev/shm";
/** Six members with a WAL of 64 MiB each, and space to write. */
const MIN_FREE_BYTES = 2 ** 31;

export class System {
  readonly label: string;
  /** Holds everything that the system and its clients write. */
  readonly root: string = makeFolder(dataFolder());
  readonly places: Place[] = [];
  readonly #recipe: Recipe;
  /** The latest process of each member, by name. */
  readonly #members = new Map<string, LabMember>();
  readonly #mayEnd = new Set<string>();

  private constructor(recipe: Recipe) {
    this.#recipe = recipe;
    this.label = recipe.label;
  }

  /** Starts a new cluster of `count` members; resolves when all of them serve. */
  static async start(recipe: Recipe, count: number): Promise<System> {
    const system = new System(recipe);
    try {
      for (let i = 1; i <= count; i++) await system.reserve();
      await Promise.all(system.places.map((place) => system.startMember(place, system.places, "new")));
    } catch (error) {
      await system.stop();
      throw error;
    }
    return system;
  }

  get endpoints(): string {
    return Array.from(this.#members.values(), ({ place }) => `127.0.0.1:${place.clientPort}`).join(",");
  }

  /** The name and ports of a member that may be started later. */
  async reserve(): Promise<Place> {
    const free = await newPlace(this.root, `m${this.places.length + 1}`);
    const place = { ...free, clientUrl: urlOf(free.clientPort), peerUrl: urlOf(free.peerPort) };
    this.places.push(place);
    return place;
  }

  /**
   * Starts a member of `cluster`; resolves when it serves. Its log is NAME.LABEL.log in `root`.
   * @throws if it exits, or is not ready in time.
   */
  async startMember(
    place: Place,
    cluster: readonly Place[],
    state: "new" | "existing",
    { label, binary, args = [] }: Recipe = this.#recipe,
  ): Promise<void> {
    mkdirSync(place.dataDir, { mode: 0o700, recursive: true });
    const options = { logFile: join(this.root, `${place.name}.${label}.log`), withinMs: WITHIN_MS };
    const member = new LabMember(place, "spawned", [binary], { ...options, spawn: { cwd: this.root } });
    this.#members.set(place.name, member);
    const token = "--initial-cluster-token=quorate-clients";
    await member.start([initialCluster(cluster), `--initial-cluster-state=${state}`, token, ...args]);
    await member.loggedReady();
  }

  place(name: string): Place {
    const place = this.places.find((known) => known.name === name);
    if (place === undefined) throw new Error(`there is no member ${name}`);
    return place;
  }

  /** Terminates a member and starts it, or another program, on its data; resolves when it serves. */
  async restart(name: string, recipe: Recipe = this.#recipe): Promise<void> {
    await this.terminate(name);
    this.#members.delete(name);
    this.#mayEnd.delete(name);
    await this.startMember(this.place(name), this.places, "existing", recipe);
  }

  /** Does nothing if the member has exited. */
  async terminate(name: string, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    this.mayEnd(name);
    this.signal(name, signal);
    await this.ended(name);
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.#member(name).process.child.kill(signal);
  }

  /** From now on `deaths` ignores this member. */
  mayEnd(name: string): void {
    this.#mayEnd.add(name);
  }

  /** Waits until a member exits, and returns its exit code or signal. */
  ended(name: string): Promise<number | string> {
    const member = this.#member(name);
    return member.wait(`${this.label} ${name} exits`, () => member.exitStatus);
  }

  /** The members that exited unexpectedly, with the end of their logs; empty if there are none. */
  deaths(): string {
    return [...this.#members]
      .filter(([name, { exitStatus }]) => exitStatus !== undefined && !this.#mayEnd.has(name))
      .map(([name, member]) => `${this.label} ${name} exited with ${member.exitStatus}:\n${member.lastLines()}`)
      .join("\n");
  }

  /** Kills all members and removes what they wrote. */
  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#members.values(), (member) => member.dispose()));
    removeFolder(this.root);
  }

  #member(name: string): LabMember {
    const member = this.#members.get(name);
    if (member === undefined) throw new Error(`member ${name} was never started`);
    return member;
  }
}

/** Prefers memory: the suites compare responses, and waiting for a disk would take most of their time. */
function dataFolder(): string {
  if (!existsSync(MEMORY_FOLDER)) return tmpdir();
  const { bavail, bsize } = statfsSync(MEMORY_FOLDER);
  return bavail * bsize >= MIN_FREE_BYTES ? MEMORY_FOLDER : tmpdir();
}

/** Starts the same cluster from each recipe. If one fails, the other is stopped. */
export async function startPair(recipes: readonly [Recipe, Recipe], count: number): Promise<[System, System]> {
  const [first, second] = await Promise.allSettled(recipes.map((recipe) => System.start(recipe, count)));
  if (first?.status === "fulfilled" && second?.status === "fulfilled") return [first.value, second.value];
  for (const result of [first, second]) if (result?.status === "fulfilled") await result.value.stop();
  throw first?.status === "rejected" ? first.reason : second?.status === "rejected" ? second.reason : new Error();
}
