/**
 * The commands of `quorate deploy`. docs/adr/0019-the-chart-and-deploy.md#deploy-writes-plain-files explains their
 * design.
 */
import type { Command } from "../ctl/command.ts";
import { renew, revoke } from "./node-certificate-commands.ts";
import { install } from "./node-install-command.ts";
import { init, member } from "./node-machine-commands.ts";
import { app, auth } from "./node-user-commands.ts";

export const deploy: Command = {
  name: "deploy",
  summary: "set up a cluster with TLS, auth and a backup",
  commands: [init, install, auth, app, member, renew, revoke],
};
