/**
 * Rewrites the constants of a bundle, for speed in Node and for size in a browser. esbuild declares every constant and
 * class at the top of a module with `var`; V8 then looks each up at every use instead of compiling it in, which costs a
 * member a tenth of its speed.
 */
import { type TransformOptions, transformSync } from "esbuild";

/** Matches an object of numbers whose name is in PascalCase. */
const ENUM = /^const ([A-Z][a-z]\w*) = \{((?:\s+\w+: \d+,?)+\s*)\};\n/gm;

/** @param sources the modules that went into the bundle: what any of them declares as a variable stays one. */
export function withConstants(bundle: string, sources: readonly string[]): string {
  const declared = sources.flatMap((source) => [...source.matchAll(/^(?:export )?(?:let|var) (\w+)/gm)]);
  const variables = new Set(declared.map(([, name = ""]) => stemOf(name)));
  return bundle.replaceAll(/^var (\w+) = /gm, (line, name: string) =>
    variables.has(stemOf(name)) ? line : `const ${name} = `,
  );
}

/** Replaces named numbers with their values. Minifiers keep most of the names, which compress badly. */
export function withInlinedNumbers(bundle: string, options: Pick<TransformOptions, "sourcemap"> = {}): string {
  const define: Record<string, string> = {
    "Number.POSITIVE_INFINITY": "Infinity",
    // esbuild takes only a name or JSON here, and this number overflows to -Infinity.
    "Number.NEGATIVE_INFINITY": "-1e999",
    "Number.NaN": "NaN",
  };
  const rest = bundle.replaceAll(
    /^const (\w+) = (\d[\d.e]*(?: \* \d[\d.e]*)*);\n/gm,
    (_, name: string, value: string) => {
      define[name] = String(value.split(" * ").reduce((product, factor) => product * Number(factor), 1));
      return "\n";
    },
  );
  // esbuild replaces only undeclared names, so the enum's object gets another name. Bundlers drop it if it is unused.
  const renamed = rest.replaceAll(ENUM, (_, name: string, body: string) => {
    for (const [, key, value = ""] of body.matchAll(/(\w+): (\d+)/g)) define[`${name}.${key}`] = value;
    define[name] = `${name}$`;
    return `const ${name}$ = {${body}};\n`;
  });
  return transformSync(renamed, { ...options, define }).code;
}

/** Equal names of several modules get numbers. */
function stemOf(name: string): string {
  return name.replace(/\d+$/, "");
}
