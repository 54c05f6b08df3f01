/** Makes `ps` and `pgrep` show the process like a native program: its command name, such as etcd, and arguments. */
import { writeFileSync } from "node:fs";
import { basename } from "node:path";

export function nameProcess(): void {
  const [, command = "", ...args] = process.argv;
  // Keep the process name if the program was started as `node quorate.js`.
  if (command.endsWith(".js")) return;
  process.title = [command, ...args].join(" ");
  try {
    // Setting the title has also set the kernel's short process name to the title's first 15 bytes, so correct it.
    writeFileSync("/proc/self/comm", basename(command));
  } catch {
    // Only Linux has this file, and a sandbox may protect it. Instead, begin the title with the short name.
    process.title = [basename(command), ...args].join(" ");
  }
}
