/** Reads single values from the metrics of members under test. */
import { request } from "@quorate/testkit";
import type { LabMember } from "./node-lab-member.ts";

/**
 * The sum of the samples whose name, with its labels, starts with `prefix`.
 * @throws if there is none.
 */
export async function metricSum({ place }: LabMember, prefix: string): Promise<number> {
  const { body } = await request(place.clientPort, "GET", "/metrics");
  const lines = body.split("\n").filter((line) => line.startsWith(prefix));
  if (lines.length === 0) throw new Error(`${place.name} has no metric ${prefix}`);
  return lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(" "))), 0);
}

/** How often these members have given up their leadership by themselves. */
export async function automaticTransfers(members: readonly LabMember[]): Promise<number> {
  const counts = await Promise.all(members.map((one) => metricSum(one, "quorate_server_leader_transfers_total")));
  return counts.reduce((sum, count) => sum + count, 0);
}
