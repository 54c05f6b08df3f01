/** A consumer that takes one job and begins one task, sends their ids to the parent, and keeps both until it is killed. */
import { QUEUE, TASK_ATTEMPTS, TASKS } from "./protocol.ts";
import { db, PAYLOAD } from "./service.ts";

process.once("disconnect", () => process.exit(1));
const job = await db.queue(QUEUE).take({ ttl: 5 });
db.queue(TASKS).work(
  ({ id, attempt }) => new Promise(() => process.send?.({ job: job.json(PAYLOAD).id, task: { id, attempt } })),
  { ttl: 5, attempts: TASK_ATTEMPTS },
);
