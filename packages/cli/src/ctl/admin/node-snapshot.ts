/** `snapshot save`. The other snapshot commands work on files, and are a separate program. */
import { formatBytes } from "@quorate/base";
import { saveSnapshot } from "@quorate/client";
import { type Command, type Context, command } from "../command.ts";
import { EXIT, Failure, usageError } from "../failure.ts";
import { choice } from "../values.ts";
import { healthyEndpoint, via } from "./members.ts";

const NOT_CURRENT = "no endpoint is a voter with a leader, so the latest writes may be missing";

const save = command({
  name: "save",
  summary: "save a snapshot of a running cluster",
  about:
    "Saves a snapshot from one of the endpoints, and verifies its SHA-256. Only you can read the file. " +
    "After a failure an existing file is unchanged.",
  args: "<file>",
  flags: { consistency: choice(["l", "s"], "linearizable, or serializable, which needs no quorum and may be stale") },
  async run(context, [file = ""], { consistency }) {
    const { size, url } = await saveTo(context, file, consistency);
    context.out.result({ file, size, endpoint: url }, `Snapshot saved at ${file} (${formatBytes(size)})`);
  },
});

export async function saveTo(
  { connect, out, interruption, isNamedEtcdctl }: Context,
  file: string,
  consistency: string | undefined,
): Promise<{ readonly size: number; readonly url: string | undefined }> {
  if (file === "-") throw usageError("a snapshot cannot go to standard output: name a file");
  const db = await connect();
  const url = await healthyEndpoint(db);
  if (url === undefined && consistency !== "s" && !isNamedEtcdctl) {
    // If no member responds at all, that error says more.
    await db.maintenance.status();
    throw new Failure(`${NOT_CURRENT}. To save the data of such a member, add --consistency s`, EXIT.unavailable);
  }
  const signal = interruption();
  const onProgress = (received: number, total: number): void =>
    out.progress(`saving ${file}: ${formatBytes(received)} of ${formatBytes(total)}`);
  const size = await via(db, url, async (client) => {
    // After a linearizable read, the member has every write that was acknowledged before this command.
    if (url !== undefined) await client.cluster.members({ signal });
    return saveSnapshot(file, client.maintenance.snapshot({ signal, onProgress }));
  });
  if (url === undefined) out.note(`Warning: ${NOT_CURRENT}.`);
  return { size, url };
}

/** Declares a command that runs in snapshot-main.ts, so that help and completion list it. */
function elsewhere(name: string, summary: string): Command {
  const about = `See quorate snapshot ${name} --help.`;
  return command({ name, summary, about, args: "<file>", run: (): Promise<void> => Promise.reject(usageError(about)) });
}

export const snapshot: Command = {
  name: "snapshot",
  summary: "save or restore a file",
  commands: [
    save,
    elsewhere("restore", "create a data directory from a snapshot"),
    elsewhere("status", "check a file"),
  ],
};
