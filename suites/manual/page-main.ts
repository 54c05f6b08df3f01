/** Runs one driver and prints all output, for the author of a page: `page-main.ts guides/backup [TOOL...]`. */
import { allDrivers } from "./drivers.ts";
import { runPage, shellBlocksOf } from "./run-page.ts";

const [wanted, ...tools] = process.argv.slice(2);
const drivers = allDrivers();
const driver = drivers.find(({ name }) => name === wanted);
if (driver === undefined) throw new Error(`name one of these drivers: ${drivers.map(({ name }) => name).join(", ")}`);
// Exit explicitly, so that the exit handlers end the page's processes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => process.exit(1));
const { output, problems, ran } = await runPage(driver, tools);
const others = shellBlocksOf(driver.page, tools).filter(({ line }) => !ran.includes(line));
const notes = others.map(({ line, heading }) => `not run by this driver: line ${line}, under "${heading}"`);
process.stdout.write(`${[output, ...notes, ...problems, problems.length === 0 ? "passed" : "FAILED"].join("\n")}\n`);
process.exitCode = problems.length === 0 ? 0 : 1;
