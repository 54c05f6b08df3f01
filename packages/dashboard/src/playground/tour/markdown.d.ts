/** The bundler loads a Markdown file as its text. */
declare module "*.md" {
  // biome-ignore lint/style/noDefaultExport: the bundler's text loader exports it so
  export default text;
  const text: string;
}
