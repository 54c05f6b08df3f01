// Starts a member, pushes three jobs, and runs worker.mjs in another process until no job is left to try.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startMember } from "quorate";

// An orderly exit removes the temporary data, also after Ctrl-C.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const member = await startMember();
const mails = member.client().queue("queues/mails");
for (const to of ["ann", "bob", "eve"]) await mails.push(JSON.stringify({ to }));

const worker = spawn(process.execPath, [join(import.meta.dirname, "worker.mjs"), member.endpoint], {
  stdio: "inherit",
});
const exited = once(worker, "exit");
process.on("exit", () => worker.kill("SIGKILL"));

const hasWork = ({ waiting, running, delayed }) => waiting + running + delayed > 0;
while (worker.exitCode === null && hasWork(await mails.counts())) await sleep(100);
worker.kill();
[process.exitCode] = await exited;

console.log(await mails.counts());
await member.close();
