/** The project's linter, part of `npm run check`: applies tidy's rules, prints findings, exits with 1 on any. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { checkMentions, checkPages } from "./tidy/docs.ts";
import { checkPlatforms } from "./tidy/platforms.ts";
import { ROOT, readSources, readTexts } from "./tidy/repository.ts";
import { checkFiles } from "./tidy/rules.ts";

const files = [...readSources().values()];
const pages = readTexts(/\.md$/);
const findings = [...checkFiles(files), ...checkPages(pages, (path) => existsSync(join(ROOT, path)))];
findings.push(...files.flatMap(checkPlatforms));
for (const [path, text] of readTexts(/(?<!\.test)\.(tsx?|ya?ml|tpl|service|sh)$|NOTES\.txt$/))
  findings.push(...checkMentions(path, text, pages));
for (const { path, line, message } of findings) process.stdout.write(`${path}:${line}: ${message}\n`);
process.stdout.write(`tidy: ${files.length} files, ${pages.size} pages, ${findings.length} findings\n`);
process.exitCode = findings.length === 0 ? 0 : 1;
