/**
 * Rewrites the constants of a bundle. esbuild declares every constant and
 * class at the top of a module with `var`; V8 then looks each up at every use instead of compiling it in, which costs a
 * member a tenth of its speed.
 */
/** @param sources the modules that went into the bundle: what any of them declares as a variable stays one. */
export function withConstants(bundle: string, sources: readonly string[]): string {
  const declared = sources.flatMap((source) => [...source.matchAll(/^(?:export )?(?:let|var) (\w+)/gm)]);
  const variables = new Set(declared.map(([, name = ""]) => stemOf(name)));
  return bundle.replaceAll(/^var (\w+) = /gm, (line, name: string) =>
    variables.has(stemOf(name)) ? line : `const ${name} = `,
  );
}

/** Equal names of several modules get numbers. */
function stemOf(name: string): string {
  return name.replace(/\d+$/, "");
}
