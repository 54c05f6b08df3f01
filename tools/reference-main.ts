/** `npm run reference`: writes the generated pages of docs/reference from the built code. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { FOLDER, presentFiles, referenceFiles } from "./reference/files.ts";

const files = referenceFiles();
for (const name of presentFiles().keys()) rmSync(join(FOLDER, name));
for (const [name, text] of files) writeFileSync(join(FOLDER, name), text);
