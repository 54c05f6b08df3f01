/** A consumer that takes one job, sends its id to the parent, and keeps it until it is killed. */
import { QUEUE } from "./protocol.ts";
import { db, PAYLOAD } from "./service.ts";

process.once("disconnect", () => process.exit(1));
const job = await db.queue(QUEUE).take({ ttl: 5 });
process.send?.(job.json(PAYLOAD).id);
