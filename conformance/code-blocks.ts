/** The fenced code blocks of a page, and the comments that excuse a block from being run. */

export type CodeBlock = {
  /** Of its first line of code. */
  readonly line: number;
  readonly language: string;
  /** What follows the language: a file name, or the tools that a shell block needs. */
  readonly name: string | undefined;
  readonly text: string;
  /** From `<!-- not run: REASON -->` or `<!-- output -->` on the line before the fence. */
  readonly excuse: string | undefined;
};

const FENCE = /^(?:<!-- (?:not run: (.+)|(output)) -->\n)? *```(\w*)(?: (\S+))?\n([\s\S]*?)^ *```$/gm;

export function codeBlocksOf(page: string): CodeBlock[] {
  return [...page.matchAll(FENCE)].map(({ 1: reason, 2: output, 3: language = "", 4: name, 5: text = "", index }) => {
    const excuse = reason ?? output;
    const line = page.slice(0, index).split("\n").length + (excuse === undefined ? 1 : 2);
    return { line, language, name, text, excuse };
  });
}

/** A block that `runPage` runs, or writes to a file. */
export function isForShell({ language, name, excuse }: CodeBlock): boolean {
  return excuse === undefined && (language === "sh" || name !== undefined);
}

/** A block that `node-examples.test.ts` compiles and runs. */
export function isTypeScriptExample({ language, name, excuse }: CodeBlock): boolean {
  return excuse === undefined && language === "ts" && name === undefined;
}
