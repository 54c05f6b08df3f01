/** `npm run reference`: writes docs/reference from the built code. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { FOLDER, referenceFiles } from "./reference/files.ts";

const files = referenceFiles();
rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER);
for (const [name, text] of files) writeFileSync(join(FOLDER, name), text);
