/** Runs a test for each file of contrib/ in private namespaces, and keeps track of the containers that it starts. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type Spawned, skipWithoutLinux, spawnLogged, tempFolder, waitUntil } from "@quorate/testkit";
import { type Container, DEPLOYMENTS } from "./containers.ts";
import { relayTo } from "./relay.ts";
import { CAN_SANDBOX, Sandbox, UNSHARE } from "./sandbox.ts";

const WITHIN_MS = 180_000;

export type SandboxedTest = {
  /** The test file, which runs itself again. */
  readonly main: string;
  readonly name: string;
  readonly behaviour: string;
  /** Each gets a test. The default is the Kubernetes file and the Compose file. */
  readonly files?: readonly string[];
  readonly skip?: string | false;
};

export async function inSandboxes(
  { main, name, behaviour, skip, files = Object.keys(DEPLOYMENTS) }: SandboxedTest,
  run: (file: string, containers: RunningContainers) => Promise<void>,
): Promise<void> {
  const [, , inside = "", folder = ""] = process.argv;
  if (files.includes(inside)) return runInside(folder, (containers) => run(inside, containers));
  const reason = skip || skipWithoutLinux("unshare, nsenter, ip and user namespaces", CAN_SANDBOX);
  describe(`suites/contrib/${name}`, { skip: reason, concurrency: true }, () => {
    for (const file of files) {
      it(`${file}: ${behaviour}`, async (t) => {
        const root = tempFolder();
        const { NODE_TEST_CONTEXT: _, ...env } = process.env;
        const command = [...UNSHARE, process.execPath, main, file, root];
        const { exited, output } = spawnLogged(command, join(root, "test.log"), { env });
        assert.equal((await exited).code, 0, output());
        if (output() !== "") t.diagnostic(output());
      });
    }
  });
}

async function runInside(root: string, run: (containers: RunningContainers) => Promise<void>): Promise<void> {
  const containers = new RunningContainers(root);
  const { running } = containers;
  try {
    await run(containers);
  } catch (error) {
    for (const [{ host }, { output }] of running) console.error(`--- ${host}\n${output().slice(-4_000)}`);
    throw error;
  } finally {
    await containers.stop([...running.keys()], "SIGKILL");
  }
}

export class RunningContainers {
  readonly sandbox: Sandbox;
  readonly running: Map<Container, Spawned> = new Map();

  constructor(root: string) {
    this.sandbox = new Sandbox(root);
  }

  readonly start = (containers: readonly Container[]): void => {
    for (const container of containers) this.running.set(container, this.sandbox.run(container));
  };

  readonly stop = async (containers: readonly Container[], signal: NodeJS.Signals): Promise<void> => {
    await Promise.all(containers.map((container) => this.running.get(container)!.stop(signal)));
    for (const container of containers) this.running.delete(container);
  };

  /** Makes a port on this process's loopback address reachable on the container's. */
  async forwardLoopback(container: Container, port: number): Promise<void> {
    const relay = [process.execPath, join(import.meta.dirname, "relay-main.ts"), String(port)];
    const path = `/run/${container.host}.sock`;
    await once(relayTo({ host: "127.0.0.1", port }).listen(path).unref(), "listening");
    const spawned = this.sandbox.run(container, [...relay, path]);
    this.running.set({ ...container, host: `the relay of ${container.host}` }, spawned);
    await this.wait("the relay listens", async () => spawned.output().includes("relaying") || undefined);
  }

  /** Fails if a container exits meanwhile. */
  readonly wait = <T>(what: string, probe: () => Promise<T | undefined>): Promise<T> =>
    waitUntil(what, WITHIN_MS, () => {
      for (const [{ host }, { child }] of this.running) assert.equal(child.exitCode, null, `${host} has exited`);
      return probe();
    });

  /** Repeats a request to the JSON gateway until it succeeds. */
  readonly call = <T>({ host }: Container, path: string, request: object): Promise<T> =>
    this.wait(`${host} serves ${path}`, async () => {
      const text = await fetchText(`http://${host}:2379/v3/${path}`, JSON.stringify(request));
      return text === undefined ? undefined : (JSON.parse(text) as T);
    });
}

/** Posts `body`, if there is one. Undefined unless the response is 200. */
export async function fetchText(
  url: string,
  body?: string,
  signal: AbortSignal | null = null,
): Promise<string | undefined> {
  const response = await fetch(url, { signal, ...(body !== undefined && { method: "POST", body }) }).catch(
    () => undefined,
  );
  const text = await response?.text().catch(() => undefined);
  return response?.ok === true ? text : undefined;
}
