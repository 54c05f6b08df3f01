// Runs service.mjs in three processes, and lets two guests compete for a seat at different replicas.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

// Each replica needs a free port for its clients, and one for its peers.
const probes = Array.from({ length: 6 }, () => createServer().listen(0, "127.0.0.1"));
await Promise.all(probes.map((probe) => once(probe, "listening")));
const ports = probes.map((probe) => probe.address().port);
for (const probe of probes) probe.close();

const folder = mkdtempSync(join(tmpdir(), "seats-"));
const replicas = new Map();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => {
  for (const replica of replicas.values()) replica.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

async function start(id) {
  const args = [join(import.meta.dirname, "service.mjs"), "start", id, ports[id - 1]];
  replicas.set(id, spawn(process.execPath, args, { cwd: folder, stdio: ["ignore", "pipe", "inherit"] }));
  await once(replicas.get(id).stdout, "readable"); // It prints a line when it listens.
}

async function ask(id, method, path) {
  const response = await fetch(`http://127.0.0.1:${ports[id - 1]}${path}`, { method });
  console.log(`${path} at replica ${id}: ${(await response.text()).trim()}`);
}

const members = Object.fromEntries([1, 2, 3].map((id) => [id, `http://127.0.0.1:${ports[id + 2]}`]));
writeFileSync(join(folder, "cluster.json"), JSON.stringify({ cluster: "seats", members }));
await Promise.all([1, 2, 3].map(start));
await ask(1, "POST", "/hold?seat=A1&guest=ann");
await ask(2, "POST", "/hold?seat=A1&guest=bob");
await ask(2, "POST", "/book?seat=A1&guest=ann");
await ask(3, "GET", "/seats");
process.exit();
