/** Reads a Dockerfile as far as tests need it: its stages and their instructions, continued lines joined. */

export type Instruction = { readonly name: string; readonly text: string };

/** The instructions of each stage, which begins with FROM. */
export function stagesOf(dockerfile: string): readonly (readonly Instruction[])[] {
  const stages: Instruction[][] = [];
  const lines = dockerfile
    .replace(/^\s*#.*\n/gm, "")
    .replaceAll("\\\n", " ")
    .split("\n");
  for (const line of lines.filter((one) => one.trim() !== "")) {
    const [, name = "", text = ""] = /^(\w+)\s+(.*)$/.exec(line) ?? [];
    if (name === "FROM") stages.push([]);
    stages.at(-1)?.push({ name, text });
  }
  return stages;
}

/** What the stage runs, command by command. */
export function commandsOf(stage: readonly Instruction[]): string[] {
  return stage.filter(({ name }) => name === "RUN").map(({ text }) => text);
}
