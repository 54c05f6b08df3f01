/** Declares what the bundler provides: Markdown and CSS files as strings, and the source excerpts of the tour. */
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

/** The tour's source excerpts, which tools/package/tour-excerpts.ts extracts at build time. */
declare const TOUR_EXCERPTS_JSON: string;
