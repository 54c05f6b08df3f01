/** The pages of the manual, their fenced code blocks, and the comments that say which test runs a block. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type CodeBlock = {
  /** Of its first line of code. */
  readonly line: number;
  readonly language: string;
  /** What follows the language: a file name, or the tools that a shell block needs. */
  readonly name: string | undefined;
  readonly text: string;
  /** From `<!-- run by FILE -->` on the line before the fence: the block needs a test of its own. */
  readonly runBy: string | undefined;
  /** From `<!-- output -->` on that line: the block is not a program. */
  readonly isOutput: boolean;
};

const ROOT = join(import.meta.dirname, "../../..");
const FENCE = /^(<!-- (?:run by (\S+)|output) -->\n)? *```(\w*)(?: (\S+))?\n([\s\S]*?)^ *```$/gm;
/** Pages for those who work on Quorate. The libraries' READMEs have their own tests. */
const NOT_THE_MANUAL = ["HACKING.md", "TESTING.md", "benchmarks.md"];

export function codeBlocksOf(page: string): CodeBlock[] {
  return [...page.matchAll(FENCE)].map(({ 1: comment, 2: runBy, 3: language = "", 4: name, 5: text = "", index }) => {
    const line = page.slice(0, index).split("\n").length + (comment === undefined ? 1 : 2);
    return { line, language, name, text, runBy, isOutput: comment !== undefined && runBy === undefined };
  });
}

/** `page` is a path from the repository's root. The folders of docs, such as the reference, are left out. */
export function manualBlocks(): (CodeBlock & { readonly page: string })[] {
  const docs = readdirSync(join(ROOT, "docs")).filter((name) => name.endsWith(".md") && !NOT_THE_MANUAL.includes(name));
  return ["README.md", ...docs.map((name) => `docs/${name}`)].flatMap((page) =>
    codeBlocksOf(readFileSync(join(ROOT, page), "utf8")).map((block) => ({ ...block, page })),
  );
}

export function examplesRunBy(file: string): ReturnType<typeof manualBlocks> {
  const examples = manualBlocks().filter(({ runBy }) => runBy === file);
  if (examples.length === 0) throw new Error(`the manual has no example that is run by ${file}`);
  return examples;
}
