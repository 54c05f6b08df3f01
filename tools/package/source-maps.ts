/**
 * Carries a library's source map through the build, so that `--enable-source-maps` shows the TypeScript file and line.
 * The build's own rewrites keep every statement on its line. Passes through esbuild take the map along in a comment.
 */

const COMMENT = "//# sourceMappingURL=";
const INLINE = `${COMMENT}data:application/json;base64,`;

/** Appends a map to its code, from where esbuild reads it. */
export function withInlineMap(code: string, map: string): string {
  return `${code}${INLINE}${Buffer.from(map).toString("base64")}\n`;
}

/** Returns the map of a text that has got one more line at its top. */
export function shiftedMap(map: string): string {
  const parsed = JSON.parse(map) as { readonly mappings: string };
  return JSON.stringify({ ...parsed, mappings: `;${parsed.mappings}` });
}

/** Moves an inline map into a file of its own, which Node reads only on request. Returns both files by their names. */
export function withSeparateMap(name: string, text: string): (readonly [string, string])[] {
  const at = text.lastIndexOf(INLINE);
  if (at < 0) throw new Error(`${name} has lost its source map`);
  return [
    [name, `${text.slice(0, at)}${COMMENT}${name}.map\n`],
    [`${name}.map`, Buffer.from(text.slice(at + INLINE.length), "base64").toString()],
  ];
}
