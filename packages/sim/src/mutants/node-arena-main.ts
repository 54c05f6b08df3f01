/**
 * Runs seeds in a mutant's arena until one fails, and prints that as a line of JSON.
 *
 *     MUTANT=NAME node --import ./node-register-mutant.js node-arena-main.js FIRST_SEED COUNT
 */
import { EXIT_SEED_FAILED } from "./arena-command.ts";
import { findMutant } from "./catalogue.ts";
import { findingAt } from "./node-arenas.ts";

const mutant = findMutant(process.env["MUTANT"] ?? "");
const [from, count] = [Number(process.argv[2]), Number(process.argv[3])];
if (mutant === undefined || !Number.isSafeInteger(from) || !Number.isSafeInteger(count))
  throw new Error("name a mutant in MUTANT, and give the first seed and the number of seeds");

for (let seed = from; seed < from + count; seed++) {
  const finding = await findingAt(seed, mutant);
  if (finding === undefined) continue;
  process.stdout.write(`${JSON.stringify(finding)}\n`);
  process.exitCode = EXIT_SEED_FAILED;
  break;
}
