/** `npm run chart` writes the generated files of contrib/. */
import { writeFileSync } from "node:fs";
import { generatedFiles } from "./chart/generated-files.ts";

for await (const [path, text] of generatedFiles()) writeFileSync(path, text);
