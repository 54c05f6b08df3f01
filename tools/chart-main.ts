/** `npm run chart` writes the generated files of contrib/. */
import { writeFileSync } from "node:fs";
import { generatedFiles } from "./chart/generated-files.ts";

for (const [path, text] of await generatedFiles()) writeFileSync(path, text);
