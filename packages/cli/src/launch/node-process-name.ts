/**
 * Makes `ps` and `pgrep` show the process like a native program: its command name, such as etcd, and its arguments.
 * Passwords and tokens are redacted.
 */
import { writeFileSync } from "node:fs";
import { basename } from "node:path";
import { redactCommandLine } from "@quorate/flags";

export function nameProcess(): void {
  const [, command = "", ...given] = process.argv;
  const args = redactCommandLine(given);
  // Keep the process name if the program was started as `node quorate.js`, unless there is a secret to hide.
  if (command.endsWith(".js") && args.every((arg, i) => arg === given[i])) return;
  process.title = [command, ...args].join(" ");
  try {
    // Setting the title has also set the kernel's short process name to the title's first 15 bytes, so correct it.
    writeFileSync("/proc/self/comm", basename(command));
  } catch {
    // Only Linux has this file, and a sandbox may protect it. Instead, begin the title with the short name.
    process.title = [basename(command), ...args].join(" ");
  }
}
