/**
 * `migration-load-main.ts PORT...` writes to a cluster while its members are replaced, until SIGTERM. A failed write is
 * retried on another member. Afterwards every member must have all acknowledged writes; the last line is the result.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { LabClient, startFailoverLoad } from "@quorate/harness";
import { MaintenanceService, newStatusRequest } from "@quorate/proto";

const WRITERS = 8;
const PUTS_PER_SECOND = 80;
/** No write may need retries for longer than this, even on a busy machine. */
const MAX_PAUSE_MS = 60_000;

/** The timeout of a status request. */
const STATUS_MS = 5_000;
/** The size of the final cluster. */
const LEAST_MEMBERS = 3;

const ports = process.argv.slice(2).map(Number);
const load = startFailoverLoad(ports, WRITERS, PUTS_PER_SECOND);

while (load.acknowledged === 0) await sleep(10);
load.resetGap();
await new Promise((stopped) => process.once("SIGTERM", stopped));
await load.stop();

const problems = [...load.problems];
let members = 0;
for (const client of ports.map((port) => new LabClient(port))) {
  // Some of the members have left by now.
  const { response } = await client.call(MaintenanceService.status, newStatusRequest(), { timeoutMs: STATUS_MS });
  if (response === undefined) continue;
  members++;
  problems.push(...(await load.lostWrites(client)));
}
if (members < LEAST_MEMBERS) problems.push(`only ${members} members answer at the end`);
if (load.longestGapMs > MAX_PAUSE_MS) problems.push("a write had to wait too long");
for (const problem of problems) process.stdout.write(`${problem}\n`);
const pause = (load.longestGapMs / 1_000).toFixed(1);
process.stdout.write(
  `${load.acknowledged} writes, ${load.failures.length} tries failed, longest pause ${pause} s, ${problems.length} problems\n`,
);
process.exit(problems.length === 0 ? 0 : 1);
