/**
 * Loses all members' volumes beside the backup's volume twice, and then starts afresh as the manual says. Compose itself
 * reads the file and names the volumes, and sandboxes take the place of the container engine.
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { commandOutput, examplesRunBy, findOnPath, notInstalled } from "@quorate/testkit";
import { CONTRIB, type Container } from "./testing/containers.ts";
import { fetchText, inSandboxes, type RunningContainers } from "./testing/running-containers.ts";

const COMPOSE = findOnPath("docker-compose");
const [START_AFRESH] = examplesRunBy("suites/contrib/process-compose-restore.test.ts");

const behaviour = "restores the newest state from the backup's volume, twice, and then starts afresh";
const skip = COMPOSE === undefined && notInstalled("docker-compose", "conda");
await inSandboxes(
  { main: import.meta.filename, name: "compose-restore", behaviour, files: ["compose.yaml"], skip },
  run,
);

async function run(_: string, containers: RunningContainers): Promise<void> {
  const { sandbox, start, stop, wait, call } = containers;
  const all = await composedContainers();
  const members = all.filter(({ host }) => host !== "backup");
  const [member] = members;
  const loseVolumes = async (lost: readonly Container[]): Promise<void> => {
    await stop(lost, "SIGKILL");
    for (const container of lost) sandbox.emptyVolume(container);
    start(lost);
  };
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
    await loseVolumes(members);
    const restored = await call(member, "kv/range", { key: btoa("a") });
    assert.equal(restored.kvs?.[0].value, btoa(round));
    assert.ok(Number(restored.header.revision) > Number(header.revision), "a restore raises the revision");
  }

  assert.equal(START_AFRESH.text.trim(), "docker compose --file contrib/compose.yaml down --volumes");
  await loseVolumes(all);
  assert.equal((await call(member, "kv/range", { key: btoa("a") })).header.revision, "1");
}

async function composedContainers(): Promise<Container[]> {
  const args = ["--file=contrib/compose.yaml", "--env-file=/dev/null", "config", "--format=json"];
  const { services, volumes } = JSON.parse(await commandOutput(COMPOSE, args, { cwd: dirname(CONTRIB), env: {} }));
  return Object.entries(services).map(([host, service]) => {
    const [own, ...others] = service.volumes.filter(({ type }) => type === "volume");
    const mounts = others.map(({ source, target }) => [target, volumes[source].name]);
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
