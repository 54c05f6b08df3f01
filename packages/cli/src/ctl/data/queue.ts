/** The `queue` command, for the job queues of `quorate/client`. It shows, cancels, retries and removes jobs. */
import type { JobInfo, Queue } from "@quorate/client";
import { type Command, type Context, command } from "../command.ts";
import { EXIT, usageError } from "../failure.ts";
import type { Cell } from "../output.ts";
import { counted, jsonBytes, shown } from "../text.ts";
import { choice, option, toggle, whole } from "../values.ts";

type Action = "retry" | "remove";

const STATES = ["waiting", "running", "delayed", "failed"] as const;
const HEADING = ["ID", "STATE", "ATTEMPTS", "DUE IN", "ERROR", "VALUE"];
const MAX_CELL = 60;
/** This many jobs are printed, retried or removed together. */
const BATCH_JOBS = 100;

const status = command({
  name: "status",
  summary: "count the jobs in each state",
  args: "<name>",
  examples: ["quorate queue status queues/mails"],
  async run({ connect, out }, [name = ""]) {
    const counts = await (await connect()).queue(name).counts();
    if (out.isJson) out.json(counts);
    else out.table(["STATE", "JOBS"], Object.entries(counts));
  },
});

const list = command({
  name: "list",
  aliases: ["ls"],
  summary: "print the jobs",
  about: "Prints one line for each job. Long errors and values are shortened, except with --json.",
  args: "<name>",
  flags: { state: choice(STATES, "only this state"), limit: option("N", "at most N jobs of each state", whole) },
  examples: ["quorate queue list queues/mails --state failed"],
  async run({ connect, out }, [name = ""], flags) {
    const queue = (await connect()).queue(name);
    const print = out.pagedTable(HEADING);
    let count = 0;
    for (const state of flags.state === undefined ? STATES : [flags.state]) {
      for await (const jobs of batchesOf(queue.list(state), flags.limit)) {
        if (out.isJson) for (const job of jobs) out.json({ ...job.toJSON(), value: jsonBytes(job.value) });
        else print(jobs.map(rowOf));
        count += jobs.length;
        await out.flush();
      }
    }
    if (count === 0 && out.isTerminal) out.note("There are no such jobs.");
  },
});

const cancel = command({
  name: "cancel",
  summary: "delete a waiting or delayed job",
  args: "<name> <id>",
  examples: ["quorate queue cancel queues/mails welcome-ann"],
  async run({ connect, out }, [name = "", id = ""]) {
    const count = Number(await (await connect()).queue(name).cancel(id));
    if (count === 0) out.note(`There is no waiting or delayed job ${shown(id)}.`);
    out.result({ cancelled: count }, count);
    return count === 0 ? EXIT.no : 0;
  },
});

function failedJobsCommand(action: Action, summary: string): Command {
  return command({
    name: action,
    summary,
    about: `Takes the IDs of failed jobs to ${action}, and prints their number. With --all it asks first on a terminal.`,
    args: "<name> [id...]",
    flags: { all: toggle("all failed jobs"), yes: toggle("do not ask", { short: "y" }) },
    examples: [`quorate queue ${action} queues/mails welcome-ann`, `quorate queue ${action} queues/mails --all`],
    async run(context, [name = "", ...given], { all, yes }) {
      if (all === given.length > 0) throw usageError("give either the IDs of failed jobs or --all");
      const queue = (await context.connect()).queue(name);
      const ids = all ? await failedIds(queue) : [...new Set(given)];
      if (all && !yes && ids.length > 0)
        await context.confirm(`${action === "retry" ? "Retry" : "Remove"} ${counted(ids.length, "failed job")}?`);
      const count = await resolve(context, ids, (id) => queue[action](id));
      context.out.result({ [action === "retry" ? "retried" : "removed"]: count }, count);
      return all || count === ids.length ? 0 : EXIT.no;
    },
  });
}

export const queue: Command = {
  name: "queue",
  summary: "show and retry jobs",
  about:
    "Works on a queue of quorate/client. Its name includes the namespace of the client, if that has one. A " +
    "command exits with 1 if an ID is not that of a job in the required state.",
  commands: [
    status,
    list,
    cancel,
    failedJobsCommand("retry", "return failed jobs to the queue"),
    failedJobsCommand("remove", "delete failed jobs"),
  ],
};

async function failedIds(from: Queue): Promise<string[]> {
  const ids: string[] = [];
  for await (const { id } of from.list("failed")) ids.push(id);
  return ids;
}

/** Retries or removes each failed job by calling `act`, and returns how many of the jobs existed. */
async function resolve(
  { out }: Context,
  ids: readonly string[],
  act: (id: string) => Promise<boolean>,
): Promise<number> {
  let count = 0;
  for await (const batch of batchesOf(ids)) {
    for (const [i, isFound] of (await Promise.all(batch.map(act))).entries()) {
      if (isFound) count++;
      else out.note(`There is no failed job ${shown(batch[i]!)}.`);
    }
  }
  return count;
}

/** Yields the items in batches, and stops after `limit` items. A limit of 0 means no limit. */
async function* batchesOf<T>(items: AsyncIterable<T> | Iterable<T>, limit = 0): AsyncGenerator<T[], void> {
  const batch: T[] = [];
  let count = 0;
  for await (const item of items) {
    if (batch.push(item) === BATCH_JOBS) yield batch.splice(0);
    if (++count === limit) break;
  }
  yield batch;
}

function rowOf({ id, state, attempts, delayMs, error = "-", value }: JobInfo): Cell[] {
  const dueIn = delayMs === undefined ? "-" : `${delayMs / 1_000}s`;
  return [shown(id), state, attempts, dueIn, shortened(shown(error)), shortened(shown(value))];
}

function shortened(text: string): string {
  return text.length <= MAX_CELL ? text : `${text.slice(0, MAX_CELL - 3)}...`;
}
