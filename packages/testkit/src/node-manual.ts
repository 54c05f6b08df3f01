/** The pages of the manual, their fenced code blocks, and the comments that say which test runs a block. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type CodeBlock = {
  /** Of its first line of code. */
  readonly line: number;
  /** The nearest heading above the block, without its `#` signs. */
  readonly heading: string;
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
/** The libraries' READMEs have their own tests. */
const FOLDERS = ["docs/guides", "docs/reference"];

export function codeBlocksOf(page: string): CodeBlock[] {
  return [...page.matchAll(FENCE)].map(({ 1: comment, 2: runBy, 3: language = "", 4: name, 5: text = "", index }) => {
    const line = page.slice(0, index).split("\n").length + (comment === undefined ? 1 : 2);
    const headings = page
      .slice(0, index)
      .replace(FENCE, "")
      .match(/(?<=^#+ ).*/gm);
    const heading = headings?.at(-1) ?? "";
    return { line, heading, language, name, text, runBy, isOutput: comment !== undefined && runBy === undefined };
  });
}

/** `page` is a path from the repository's root. Generated pages are left out. */
export function manualBlocks(): (CodeBlock & { readonly page: string })[] {
  const files = FOLDERS.flatMap((folder) => readdirSync(join(ROOT, folder)).map((name) => `${folder}/${name}`));
  return ["README.md", ...files.filter((path) => path.endsWith(".md"))].flatMap((page) => {
    const text = readFileSync(join(ROOT, page), "utf8");
    return text.startsWith("<!-- Generated") ? [] : codeBlocksOf(text).map((block) => ({ ...block, page }));
  });
}

export function examplesRunBy(file: string): ReturnType<typeof manualBlocks> {
  const examples = manualBlocks().filter(({ runBy }) => runBy === file);
  if (examples.length === 0) throw new Error(`the manual has no example that is run by ${file}`);
  return examples;
}
