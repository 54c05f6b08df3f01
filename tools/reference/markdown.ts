/** The pieces of the generated pages. */

export const NOTICE = "<!-- Generated from the code by `npm run reference`. Do not edit. -->";

/** @param blocks paragraphs, headings and tables; empty ones are left out. */
export function page(title: string, blocks: readonly string[]): string {
  return `${[NOTICE, `# ${title}`, ...blocks.filter((block) => block !== "")].join("\n\n")}\n`;
}

/** Empty without rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return rows.length === 0 ? "" : [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

/** Empty without a text. */
export function code(text = ""): string {
  return text === "" ? "" : `\`${text}\``;
}

/** Empty without lines. */
export function fenced(language: string, lines: readonly string[]): string {
  return lines.length === 0 ? "" : [`\`\`\`${language}`, ...lines, "```"].join("\n");
}

/** A text for terminals as Markdown: flags become code, and nothing else outside backticks is markup. */
export function prose(text: string): string {
  return text.replace(/(`[^`]*`)|((?<![\w-])--[a-z](?:[\w-]*\w)?)|[\\*<$[]/g, (found, quoted, flag) => {
    return quoted ?? (flag === undefined ? `\\${found}` : code(flag));
  });
}

/** A link to a heading of this page. */
export function link(heading: string): string {
  return `[${code(heading)}](#${heading.toLowerCase().replaceAll(" ", "-")})`;
}
