/** `npm run example [-- DIR]`: three members of the raft example on this machine. It is not part of the package. */
import { join } from "node:path";
import { printableLines } from "@quorate/flags";
import { exampleRecipe } from "./dev/node-recipes.ts";
import { runCluster } from "./dev/node-supervisor.ts";
import { ignoreUserSignals } from "./launch/node-user-signals.ts";
import { runCommand } from "./node-command.ts";

const [, , dataDir = "data-raftexample"] = process.argv;
const recipe = exampleRecipe(join(import.meta.dirname, "../../.."));
const say = (text: string): void => void process.stdout.write(`${printableLines(text)}\n`);
ignoreUserSignals();
await runCommand(async () => void (await runCluster(recipe, dataDir, { say })));
