/** Runs the commands of the Kubernetes and Compose files. The file runs itself again in private namespaces. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Container, DEPLOYMENTS } from "./testing/containers.ts";
import { fetchText, inSandboxes, type RunningContainers } from "./testing/running-containers.ts";
import { QUORATE } from "./testing/sandbox.ts";

type Listed = { readonly ID: string; readonly name?: string; readonly isLearner?: boolean };

const behaviour = "first start, restart, lost volume, backup and restore";
await inSandboxes({ main: import.meta.filename, name: "containers", behaviour }, run);

async function run(file: string, containers: RunningContainers): Promise<void> {
  const { members, backup } = DEPLOYMENTS[file]!();
  const [first, , last] = members as [Container, Container, Container];
  const { sandbox, running, start, stop, wait, call } = containers;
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
    return Number(/^quorate_backup_revision (\d+)$/m.exec(metrics ?? "")?.[1]) >= Number(header.revision) || undefined;
  });
  const folder = backup.env["QUORATE_BACKUP_TO"]!;
  const verify = sandbox.run(backup, [QUORATE, "backup", "verify", folder]);
  assert.equal((await verify.exited).code, 0, verify.output());

  await call(first, "kv/deleterange", { key: btoa("after") });
  const endpoints = backup.args.filter((arg) => arg.startsWith("--endpoints="));
  for (const flags of [[...endpoints, "--prefix=after", "--yes"], ["--data-dir=restored"]]) {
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
}
