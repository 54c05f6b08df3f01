/** Runs a member on one damaged directory after another, and reports each outcome. Damage may crash this process. */
import { writeSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { LabMember, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { freePort } from "@quorate/testkit";
import type { Outcome, Trial } from "./campaign.ts";
import { servedBy } from "./samples.ts";

async function run(trial: Trial): Promise<Outcome> {
  const ports = { clientPort: await freePort(), peerPort: await freePort() };
  const member = new LabMember({ name: "m1", dataDir: trial.dir, ...ports }, "inside");
  try {
    await member.start([]);
  } catch (error) {
    return { kind: "refused", message: messageOf(error) };
  }
  const ended = member.ended();
  // A failed request is not a wrong response. The member must then exit by itself, with a reason.
  const outcome = await use(member, trial).catch(() => undefined);
  if (outcome !== undefined && member.isRunning) await member.stop();
  const end = await ended;
  if (outcome?.kind === "wrong") return outcome;
  if ("error" in end) return { kind: "stopped", message: messageOf(end.error) };
  return outcome ?? { kind: "stopped", message: "without an error" };
}

/** Reads, writes and compacts while the verification may still be running. */
async function use(member: LabMember, { served }: Trial): Promise<Outcome | undefined> {
  await member.wait("a leader", async () => !member.isRunning || (await member.status())?.leader || undefined);
  const { client } = member;
  const found = await servedBy(client);
  if (found.data !== served.data) return { kind: "wrong", message: "it served other keys, leases, users or members" };
  for (const value of ["short", "long".repeat(3_000)]) await client.ok(KVService.put, put("/d/700", value));
  await client.ok(KVService.compact, { revision: served.revision + 2, physical: true });
  await member.wait("verified", () => !member.isRunning || member.log.includes("verified the backend") || undefined);
  if (!member.isRunning) return undefined;
  return found.hash === served.hash
    ? { kind: "intact", message: "" }
    : { kind: "wrong", message: "its history differs" };
}

process.on("message", (trial: Trial) => void run(trial).then((outcome) => process.send?.(outcome)));
// As in the server, which exits with this message when a request reads a damaged row.
process.on("uncaughtException", (error) => {
  writeSync(process.stderr.fd, messageOf(error));
  process.exit(1);
});
process.on("disconnect", () => process.exit(0));
