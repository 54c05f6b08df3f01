// A lock with fencing: a holder that has lost its lock without noticing can no longer write.
import { startMember } from "quorate";

// An orderly exit removes the temporary data, also after Ctrl-C.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

// With a cluster of your own, each process uses `await connect({ endpoints })` of "quorate/client" instead.
const member = await startMember();
const [ann, bob] = [member.client(), member.client()];

// This stands for another system, such as a file store. It refuses a token below the highest that it has seen.
let highestToken = 0;
function upload(name, token) {
  highestToken = Math.max(highestToken, token);
  console.log(`the file store ${token < highestToken ? "refuses" : "accepts"} ${name}`);
}

async function publish(name, db, lock) {
  upload(name, lock.token);
  try {
    // The cluster applies a guarded write only while the lock is held.
    await db.put("report", `by ${name}`, { guard: lock.guard });
    console.log(`the cluster accepts ${name}`);
  } catch (error) {
    if (error.code !== "GuardFailed") throw error;
    console.log(`the cluster refuses ${name}`);
  }
}

const annsLock = await ann.lock("locks/report");
await publish("ann", ann, annsLock);

// If Ann's process paused for too long, her lease would expire and delete her key. This has the same effect at once.
await bob.delete({ prefix: "locks/report/" });
console.log("ann has lost the lock");

const bobsLock = await bob.lock("locks/report");
await publish("bob", bob, bobsLock);
await publish("ann", ann, annsLock);
await bobsLock.release();

console.log(`the report is ${(await bob.get("report")).text()}`);
await member.close();
