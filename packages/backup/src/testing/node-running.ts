/** Starts the backups of tests, and names the servers that they run against. */
import type { TestContext } from "node:test";
import type { Client } from "@quorate/client";
import { ETCD_RELEASES } from "@quorate/harness";
import { tempFolder, until } from "@quorate/testkit";
import { type BackupOptions, type RunningBackup, startBackup } from "../run/node-backup.ts";

export const FLAGS: readonly string[] = ["--heartbeat-interval=20", "--election-timeout=200"];

type Server = {
  readonly name: string;
  readonly lab: { readonly program?: readonly string[] };
  readonly skip: string | boolean;
};

export const SERVERS: readonly Server[] = [
  { name: "Quorate", lab: {}, skip: false },
  ...ETCD_RELEASES.filter(({ minor }) => minor !== "3.6").map(({ minor, program, skip }) => ({
    name: `etcd ${minor}`,
    lab: { program },
    skip,
  })),
];

export type TestBackup = {
  readonly backup: RunningBackup;
  readonly dir: string;
  readonly lines: readonly string[];
  /** Resolves when the backup has reported a line that matches the pattern. */
  readonly reports: (pattern: RegExp) => Promise<void>;
};

/** Starts a backup, by default in a new folder, and stops it after the test. */
export async function runBackup(
  t: TestContext,
  client: Client,
  options: Partial<BackupOptions> = {},
): Promise<TestBackup> {
  const [dir, lines] = [options.dir ?? tempFolder(), [] as string[]];
  const backup = await startBackup({ client, dir, report: (line) => lines.push(line), ...options });
  t.after(() => backup.stop().catch(() => {}));
  const reports = (pattern: RegExp): Promise<void> =>
    until(
      () => lines.some((line) => pattern.test(line)),
      () => `${pattern} in ${JSON.stringify(lines)}`,
    );
  return { backup, dir, lines, reports };
}
