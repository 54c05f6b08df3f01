// Tests the state machine under simulated faults: node simulate.mjs SEED...
import { tmpdir } from "node:os";
import { jsonCodec, simulate } from "quorate/replicate";
import { Database } from "./database.mjs";

for (const seed of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1]) {
  const { applied, rejected, crashes, restores } = await simulate({
    seed,
    machine: () => new Database(tmpdir()),
    close: (machine) => machine.close(),
    quickRestart: (machine) => machine,
    codec: jsonCodec(),
    command: (random) => ({
      name: ["hold", "hold", "book", "expire"][random(4)],
      seat: `A${random(20)}`,
      guest: ["ann", "bob"][random(2)],
      now: random(2_000_000),
    }),
  });
  console.log(`seed ${seed}: ${applied} applied, ${rejected} rejected, ${crashes} crashes, ${restores} restores`);
}
