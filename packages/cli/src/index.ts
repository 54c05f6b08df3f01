/** Public surface of cli: the descriptions of all commands, from which docs/reference/commands.md is generated. */
import type { Command as Help } from "@quorate/flags";
import { GATEWAY_START, PROXY_START } from "@quorate/proxy";
import { AUDIT } from "./audit/command.ts";
import { backup } from "./backup/node-commands.ts";
import type { Command } from "./ctl/command.ts";
import { deploy } from "./deploy/node-commands.ts";
import { EXPORT } from "./export/command.ts";
import { CHECK } from "./migrate/command.ts";
import { RESTORE, STATUS } from "./snapshot/command.ts";
import { ui } from "./ui/node-command.ts";

export type { Command } from "./ctl/command.ts";
export { GLOBAL_FLAGS } from "./ctl/global-flags.ts";
export { COMMANDS } from "./ctl/node-commands.ts";
export { type Flags, flagName } from "./ctl/values.ts";
export { PROGRAMS } from "./dispatch.ts";

/** The separate programs that work like client commands. */
export const PROGRAM_COMMANDS: readonly Command[] = [deploy, backup, ui];
/** The help of the separate programs that parse their flags with `@quorate/flags`. */
export const PROGRAM_HELPS: readonly Help[] = [RESTORE, STATUS, GATEWAY_START, PROXY_START, CHECK, EXPORT, AUDIT];
