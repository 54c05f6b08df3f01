// Live configuration: a view follows the settings, and the program keeps the last good value.
import { startMember } from "quorate";

// An orderly exit removes the temporary data, also after Ctrl-C.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

// With a cluster of your own, use `await connect({ endpoints })` of "quorate/client" instead.
const member = await startMember();
const db = member.client();

// Any Standard Schema works here. With Zod, this is z.number().int().
const integer = {
  "~standard": {
    validate: (value) => (Number.isInteger(value) ? { value } : { issues: [{ message: "not an integer" }] }),
  },
};

const DEFAULT_WORKERS = 4;
let workers = DEFAULT_WORKERS;

const settings = await db.view({ prefix: "settings/" });
function reload() {
  try {
    workers = settings.get("settings/workers")?.json(integer) ?? DEFAULT_WORKERS;
    console.log(`using ${workers} workers`);
  } catch (error) {
    console.log(`keeping ${workers} workers: ${error.message}`);
  }
}
reload();
settings.onChange(reload);

// An operator changes the setting twice, and mistypes it the second time.
for (const value of ["8", "8.5"]) {
  const { revision } = await db.put("settings/workers", value);
  await settings.waitFor(revision);
}

await member.close();
