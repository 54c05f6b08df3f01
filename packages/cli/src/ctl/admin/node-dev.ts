/** `dev`, which `npm start` also runs. */
import { join } from "node:path";
import { platformOf } from "@quorate/base";
import { shellWord } from "@quorate/flags";
import { serverRecipe } from "../../dev/node-recipes.ts";
import { runCluster } from "../../dev/node-supervisor.ts";
import { type Command, command } from "../command.ts";
import { usageError } from "../failure.ts";
import { option, text, whole } from "../values.ts";

const MAX_MEMBERS = 9;

export const dev: Command = command({
  name: "dev",
  summary: "start a local cluster",
  about:
    "Runs a cluster on 127.0.0.1 until Ctrl-C. Its data and logs are in the directory, by default ./data, and the " +
    "next start continues with them. Without --port it starts at 2379, and avoids ports that are in use. Web " +
    "pages on this machine may call it.\n\n" +
    "The first start in a directory fixes the number of members and their ports. All members stop if a voter " +
    "exits or the command is killed. To let a removed read replica join again, delete its directory.",
  args: "[dir]",
  flags: {
    dataDir: option("DIR", "the same as the argument", text),
    members: option("N", "the number of members; default 3", whole),
    replicas: option("N", "the number of read replicas besides them; a later start can add more", whole),
    port: option("PORT", "the first client port; each member takes two ports from there", whole),
    autoCompactionRetention: option("TIME", "how long old revisions are kept, such as 1h; default forever", text),
  },
  examples: ["quorate dev", "quorate dev /tmp/scratch --members 1 --port 4000"],
  async run({ out }, [dir], { dataDir, members, replicas, port, autoCompactionRetention }) {
    if (dir !== undefined && dataDir !== undefined) throw usageError("give the directory only once");
    if ((dir ?? dataDir) === "") throw usageError("the directory's name is empty");
    if (members === 0 || (members ?? 0) > MAX_MEMBERS) throw usageError(`--members must be 1 to ${MAX_MEMBERS}`);
    if ((replicas ?? 0) > MAX_MEMBERS) throw usageError(`--replicas must be 0 to ${MAX_MEMBERS}`);
    if (port === 0) throw usageError("--port must not be 0; leave it out to get free ports");
    // At run time this code is in dist/, so the parent directory is the package's root.
    const root = join(import.meta.dirname, "..");
    const recipe = serverRecipe(root, commandName(root), retentionFlags(autoCompactionRetention));
    await runCluster(recipe, dir ?? dataDir ?? "data", {
      members,
      replicas,
      basePort: port,
      say: (lines) => out.value(lines),
    });
  },
});

/**
 * Returns the retention flag for the members. A member refuses to start if it gets both a flag and the matching
 * environment variable, and `npm start` always passes a retention. So the flag is dropped if the user has set
 * ETCD_AUTO_COMPACTION_RETENTION.
 */
function retentionFlags(retention: string | undefined): string[] {
  const { ETCD_AUTO_COMPACTION_RETENTION: variable = "" } = process.env;
  return retention === undefined || variable !== "" ? [] : [`--auto-compaction-retention=${retention}`];
}

/**
 * Returns the command that the user can type to run this program in another terminal. If npm started the program,
 * `quorate` may not be on the PATH, so the command uses a file path. We do not suggest npx, because it could
 * download an unrelated npm package with the same name.
 */
function commandName(root: string): string {
  const isSh = platformOf(process.platform).shell === "sh";
  if (process.cwd() === root) return isSh ? "bin/quorate" : "node bin/quorate";
  const { npm_command: npmCommand } = process.env;
  if (npmCommand === undefined) return "quorate";
  const program = join(root, "bin/installed.cjs");
  return `node ${isSh ? shellWord(program) : `"${program}"`}`;
}
