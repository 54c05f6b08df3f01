/**
 * Lets a bundle take only what it names from Node's own modules. An `import` makes Node evaluate everything that such a module exports, also
 * what it would load on first use: for `node:http` that is a whole second HTTP client.
 */

export function withLazyBuiltins(bundle: string): string {
  return bundle.replaceAll(
    /^import (\{[^}]*\}|\* as \w+) from ("node:[\w/]+");$/gm,
    (_, names: string, module: string) =>
      `const ${names.replace("* as ", "").replaceAll(" as ", ": ")} = process.getBuiltinModule(${module});`,
  );
}
