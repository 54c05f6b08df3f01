/** Draws a table as etcdctl and etcdutl do: centered headings over right-aligned cells. */

export type Table = { readonly heading: readonly string[]; readonly rows: readonly (readonly string[])[] };

export function boxTable(
  { heading, rows }: Table,
  widthOf: (text: string) => number = (text) => text.length,
): string[] {
  const widths = heading.map((title, i) => Math.max(title.length, ...rows.map((row) => widthOf(row[i]!))));
  const rule = ([left, between, right]: string): string =>
    `${left}${widths.map((width) => "\u2500".repeat(width + 2)).join(between)}${right}`;
  const line = (cells: readonly string[], partBefore: number): string => {
    const padded = cells.map((cell, i) => {
      const space = widths[i]! - widthOf(cell);
      const before = Math.floor(space * partBefore);
      return ` ${" ".repeat(before)}${cell}${" ".repeat(space - before)} `;
    });
    return `\u2502${padded.join("\u2502")}\u2502`;
  };
  const body = rows.length === 0 ? [] : [rule("\u251c\u253c\u2524"), ...rows.map((row) => line(row, 1))];
  return [rule("\u250c\u252c\u2510"), line(heading, 0.5), ...body, rule("\u2514\u2534\u2518")];
}
