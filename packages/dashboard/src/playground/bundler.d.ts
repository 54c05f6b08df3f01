/** What the bundler provides: Markdown and style sheets as their text, and the tour's lines of source. */
declare module "*.md" {
  // biome-ignore lint/style/noDefaultExport: the bundler's text loader exports it so
  export default text;
  const text: string;
}

declare module "*.css" {
  // biome-ignore lint/style/noDefaultExport: the bundler's text loader exports it so
  export default text;
  const text: string;
}

/** From tools/package/tour-excerpts.ts. */
declare const TOUR_EXCERPTS_JSON: string;
