/** The commands that administer a cluster, in the order of `quorate help`. */
import type { Command } from "../command.ts";
import { status } from "../status/node-status.ts";
import { top } from "../top/node-top.ts";
import { role, user } from "./auth.ts";
import { check } from "./check.ts";
import { endpoint } from "./endpoint.ts";
import { alarm, compact, defrag } from "./maintenance.ts";
import { member, moveLeader } from "./member.ts";
import { auth } from "./node-auth-switch.ts";
import { dev } from "./node-dev.ts";
import { snapshot } from "./node-snapshot.ts";

export const CLUSTER_COMMANDS: readonly Command[] = [
  ...[dev, status, top, endpoint, member, moveLeader, snapshot, alarm],
  ...[compact, defrag, check, user, role, auth],
];
