/**
 * Follows the manual's restore from the backup's volume twice. Compose itself merges the files and names the volumes,
 * and sandboxes take the place of the container engine.
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { commandOutput, examplesRunBy, findOnPath, notInstalled } from "@quorate/testkit";
import { CONTRIB, type Container } from "./testing/containers.ts";
import { fetchText, inSandboxes, type RunningContainers } from "./testing/running-containers.ts";

const COMPOSE = findOnPath("docker-compose");
const [RESTORE] = examplesRunBy("suites/contrib/process-compose-restore.test.ts");

const behaviour = "restores the newest state from the backup's volume, twice";
const skip = COMPOSE === undefined && notInstalled("docker-compose", "conda");
await inSandboxes(
  { main: import.meta.filename, name: "compose-restore", behaviour, files: ["compose.yaml"], skip },
  run,
);

async function run(_: string, containers: RunningContainers): Promise<void> {
  const { sandbox, start, wait, call } = containers;
  const all = await containersOf(containers, ["--file", "contrib/compose.yaml"]);
  const member = all.find(({ host }) => host === "m1");
  for (const container of all) sandbox.create(container);
  start(all);
  for (const round of ["first", "second"]) {
    const { header } = await call(member, "kv/put", { key: btoa("a"), value: btoa(round) });
    await wait("the backup has the write", async () => {
      const metrics = await fetchText("http://backup:2381/metrics");
      return (
        Number(/^quorate_backup_revision (\S+)$/m.exec(metrics ?? "")?.[1]) >= Number(header.revision) || undefined
      );
    });
    for (const line of RESTORE.text.trim().split("\n")) await docker(containers, line);
    const restored = await call(member, "kv/range", { key: btoa("a") });
    assert.equal(restored.kvs?.[0].value, btoa(round));
    assert.ok(Number(restored.header.revision) > Number(header.revision), "a restore raises the revision");
  }
}

async function docker(containers: RunningContainers, line: string): Promise<void> {
  const volumes = /^docker volume rm --force (.+)$/.exec(line)?.[1].split(" ");
  const files = /^docker compose (.+) up --detach$/.exec(line)?.[1].split(" ");
  if (volumes !== undefined) for (const volume of volumes) containers.sandbox.emptyVolume({ volume });
  else if (files !== undefined) containers.start(await containersOf(containers, files));
  else {
    assert.equal(line, "docker compose --file contrib/compose.yaml down");
    await containers.stop([...containers.running.keys()], "SIGTERM");
  }
}

async function containersOf({ sandbox }: RunningContainers, files: readonly string[]): Promise<Container[]> {
  const args = [...files, "--env-file=/dev/null", "config", "--format=json"];
  const { services, volumes } = JSON.parse(await commandOutput(COMPOSE, args, { cwd: dirname(CONTRIB), env: {} }));
  return Object.entries(services).map(([host, service]) => {
    const [own, ...others] = service.volumes.filter(({ type }) => type === "volume");
    const mounts = others.map(({ source, target }) => [target, sandbox.volumeOf({ volume: volumes[source].name })]);
    return {
      host,
      args: service.command,
      env: Object.fromEntries(Object.entries(service.environment).filter(([, value]) => value !== null)),
      volume: volumes[own.source].name,
      mountPath: own.target,
      mounts: Object.fromEntries(mounts),
    };
  });
}
