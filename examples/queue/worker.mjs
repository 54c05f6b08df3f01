// A worker with retries: node worker.mjs ENDPOINT...
// It pretends that Bob's mail fails once, and that Eve's mail always fails.
import { connect } from "quorate/client";

async function sendMail(job) {
  const { to } = job.json();
  if (to === "bob" && job.attempt === 1) throw new Error("bob's server is busy");
  if (to === "eve") throw new Error("eve's mailbox is full");
  console.log(`sent to ${to} on attempt ${job.attempt}`);
}

const db = await connect({ endpoints: process.argv.slice(2) });
const worker = db.queue("queues/mails").work(sendMail, {
  attempts: 3,
  backoff: 1000,
  concurrency: 10,
  timeoutMs: 30_000,
  onError: (error, job) => console.error(job ? `attempt ${job.attempt} failed: ${error.message}` : error),
});

// Give the running jobs 20 seconds to finish. The others return to the queue.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => worker.close({ timeoutMs: 20_000 }));
await worker.closed;
await db.close();
