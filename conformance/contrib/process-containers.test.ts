/** Runs the commands of the Kubernetes and Compose files. The file runs itself again in private namespaces. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type Spawned, skipWithoutLinux, spawnLogged, tempFolder, waitUntil } from "@quorate/testkit";
import { type Container, composeDeployment, type Deployment, kubernetesDeployment } from "./testing/containers.ts";
import { CAN_SANDBOX, QUORATE, Sandbox, UNSHARE } from "./testing/sandbox.ts";

const DEPLOYMENTS: Readonly<Record<string, () => Deployment>> = {
  "kubernetes.yaml": kubernetesDeployment,
  "compose.yaml": composeDeployment,
};
const WITHIN_MS = 120_000;

type Listed = { readonly ID: string; readonly name?: string; readonly isLearner?: boolean };

const inside = DEPLOYMENTS[process.argv[2] ?? ""];
if (inside !== undefined) await runDeployment(inside(), process.argv[3]!);
else {
  const skip = skipWithoutLinux("unshare, nsenter, ip and user namespaces", CAN_SANDBOX);
  describe("conformance/contrib/containers", { skip, concurrency: true }, () => {
    for (const file of Object.keys(DEPLOYMENTS)) {
      it(`${file}: first start, restart, lost volume, backup and restore`, async () => {
        const root = tempFolder();
        const { NODE_TEST_CONTEXT: _, ...env } = process.env;
        const command = [...UNSHARE, process.execPath, import.meta.filename, file, root];
        const { exited, output } = spawnLogged(command, join(root, "test.log"), { env });
        assert.equal((await exited).code, 0, output());
      });
    }
  });
}

async function runDeployment({ members, backup }: Deployment, root: string): Promise<void> {
  const sandbox = new Sandbox(root);
  const [first, , last] = members as [Container, Container, Container];
  const running = new Map<Container, Spawned>();
  const start = (containers: readonly Container[]): void => {
    for (const container of containers) running.set(container, sandbox.run(container));
  };
  const stop = async (containers: readonly Container[], signal: NodeJS.Signals): Promise<void> => {
    for (const container of containers) running.get(container)!.child.kill(signal);
    for (const container of containers) await running.get(container)!.exited;
    for (const container of containers) running.delete(container);
  };
  const wait = <T>(what: string, probe: () => Promise<T | undefined>): Promise<T> =>
    waitUntil(what, WITHIN_MS, () => {
      for (const [{ host }, { child }] of running) assert.equal(child.exitCode, null, `${host} has exited`);
      return probe();
    });
  const call = <T>({ host }: Container, path: string, request: object): Promise<T> =>
    wait(`${host} serves ${path}`, async () => {
      const text = await fetchText(`http://${host}:2379/v3/${path}`, JSON.stringify(request));
      return text === undefined ? undefined : (JSON.parse(text) as T);
    });
  /** Waits until all are ready voters, and returns their ids in order. */
  const healthy = async (): Promise<string[]> => {
    for (const { host } of members) await wait(`${host} is ready`, () => fetchText(`http://${host}:2379/readyz`));
    const listed = await wait("all have published their names", async () => {
      const list = await call<{ members: Listed[] }>(first, "cluster/member/list", { linearizable: true });
      return list.members.every(({ name }) => name !== undefined) ? list.members : undefined;
    });
    assert.ok(listed.every(({ isLearner }) => isLearner !== true));
    return listed.sort((a, b) => a.name!.localeCompare(b.name!)).map(({ ID }) => ID);
  };
  const put = (key: string) => call<{ header: { revision: string } }>(first, "kv/put", { key: btoa(key) });

  try {
    for (const container of [...members, backup]) sandbox.create(container);
    start([...members, backup]);
    const founders = await healthy();
    assert.equal(founders.length, 3);
    await put("before");

    await stop(members, "SIGTERM");
    start(members);
    assert.deepEqual(await healthy(), founders);

    // It comes back first, so nobody can tell it that the cluster exists.
    await stop(members, "SIGKILL");
    sandbox.emptyVolume(last);
    start([last]);
    await wait("it waits", async () => running.get(last)!.output().includes("waiting for the other") || undefined);
    assert.ok(!existsSync(join(sandbox.volumeOf(last), "data/member/wal")));
    start(members.slice(0, 2));
    const ids = await healthy();
    assert.deepEqual([ids.length, ...ids.slice(0, 2)], [3, ...founders.slice(0, 2)]);
    assert.notEqual(ids[2], founders[2]);
    const found = await call<{ count: string }>(last, "kv/range", { key: btoa("before"), serializable: true });
    assert.equal(found.count, "1");

    const { header } = await put("after");
    await wait("the backup has the last write", async () => {
      const metrics = await fetchText(`http://${backup.host}:2381/metrics`);
      return (
        Number(/^quorate_backup_revision (\d+)$/m.exec(metrics ?? "")?.[1]) >= Number(header.revision) || undefined
      );
    });
    const folder = backup.args.find((arg) => arg.startsWith("--to="))!.slice("--to=".length);
    const verify = sandbox.run(backup, [QUORATE, "backup", "verify", folder]);
    assert.equal((await verify.exited).code, 0, verify.output());

    await call(first, "kv/deleterange", { key: btoa("after") });
    const endpoints = backup.args.find((arg) => arg.startsWith("--endpoints="))!;
    for (const flags of [[endpoints, "--prefix=after", "--yes"], ["--data-dir=restored"]]) {
      const restore = sandbox.run(backup, [
        QUORATE,
        "backup",
        "restore",
        folder,
        `--revision=${header.revision}`,
        ...flags,
      ]);
      assert.equal((await restore.exited).code, 0, restore.output());
    }
    assert.equal((await call<{ count: string }>(first, "kv/range", { key: btoa("after") })).count, "1");

    for (const container of running.keys()) {
      for (const probe of container.probes) {
        await wait(`${container.host} passes ${JSON.stringify(probe)}`, async () =>
          "url" in probe
            ? fetchText(probe.url)
            : (await sandbox.run(container, probe.command).exited).code === 0 || undefined,
        );
      }
    }
  } catch (error) {
    for (const [{ host }, { output }] of running) console.error(`--- ${host}\n${output().slice(-4_000)}`);
    throw error;
  } finally {
    await stop([...running.keys()], "SIGKILL");
  }
}

/** Posts `body`, if there is one. Undefined unless the response is 200. */
async function fetchText(url: string, body?: string): Promise<string | undefined> {
  const response = await fetch(url, body === undefined ? {} : { method: "POST", body }).catch(() => undefined);
  const text = await response?.text();
  return response?.ok === true ? text : undefined;
}
