// Runs counter.mjs in three processes, counts, and crashes them all. The count survives.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

// Each replica needs a free port for its clients, and one for its peers.
const probes = Array.from({ length: 6 }, () => createServer().listen(0, "127.0.0.1"));
await Promise.all(probes.map((probe) => once(probe, "listening")));
const ports = probes.map((probe) => probe.address().port);
for (const probe of probes) probe.close();

const folder = mkdtempSync(join(tmpdir(), "counter-"));
const replicas = new Map();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => {
  for (const replica of replicas.values()) replica.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

async function start(id) {
  const args = [join(import.meta.dirname, "counter.mjs"), id, ports[id - 1]];
  const env = { ...process.env, PEER_PORTS: ports.slice(3).join() };
  replicas.set(id, spawn(process.execPath, args, { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] }));
  await once(replicas.get(id).stdout, "readable"); // It prints a line when it listens.
}

async function ask(id, method) {
  const response = await fetch(`http://127.0.0.1:${ports[id - 1]}`, { method });
  console.log(`${method} at replica ${id}: ${(await response.text()).trim()}`);
}

await Promise.all([1, 2, 3].map(start));
await ask(1, "POST");
await ask(2, "POST");
await ask(3, "GET");

console.log("all replicas crash, and only two return");
for (const replica of replicas.values()) if (replica.kill("SIGKILL")) await once(replica, "exit");
await Promise.all([2, 3].map(start));
await ask(3, "POST");

console.log("the third returns, and catches up");
await start(1);
await ask(1, "GET");
process.exit();
