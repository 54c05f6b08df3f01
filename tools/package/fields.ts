/**
 * Gives the classes of a program plain fields; the compiler has checked their privacy. V8 reaches a `#field` by a
 * slower way until a function is fully optimized, and learns nothing about a field that is `undefined` before its
 * constructor sets it. Not for libraries, whose users would see the fields. In a stack trace, `#run` reads `run$12`.
 */
import { type ClassExpression, type Node, type Program, parse, type Statement, type Token, tokTypes } from "acorn";

type Edit = { readonly start: number; readonly end: number; readonly text: string };

export function withPlainFields(bundle: string): string {
  const tokens: Token[] = [];
  const onToken = (token: Token): void => {
    if (token.type === tokTypes.privateId || token.type === tokTypes._class) tokens.push(token);
  };
  const edits = topClasses(parse(bundle, { ecmaVersion: "latest", sourceType: "module", onToken })).flatMap(
    (node, number) => {
      const own = tokens.filter((token) => isWithin(token, node.body));
      // A class within has names of its own, and `#field in` has no plain form.
      if (own.some(({ type, end }) => type === tokTypes._class || bundle.startsWith(" in ", end))) return [];
      const dropped = needlessDeclarations(node, bundle);
      const kept = own.filter((token) => !dropped.some((field) => isWithin(token, field)));
      return [
        ...dropped.map(({ start, end }) => ({ start, end, text: "" })),
        // With the number of the class, since one that extends it may have the same name.
        ...kept.map(({ start, end }) => ({ start, end, text: `${bundle.slice(start + 1, end)}$${number}` })),
      ];
    },
  );
  return edited(bundle, edits);
}

/** A bundle declares each as a variable. */
function topClasses({ body }: Program): ClassExpression[] {
  return body
    .flatMap((statement) => (statement.type === "VariableDeclaration" ? statement.declarations : []))
    .flatMap(({ init }) => (init?.type === "ClassExpression" ? [init] : []));
}

/** Fields without a value that the constructor always sets. In a derived class a declaration may hide something. */
function needlessDeclarations({ superClass, body: { body } }: ClassExpression, bundle: string): Node[] {
  if (superClass) return [];
  const textOf = ({ start, end }: Node): string => bundle.slice(start, end);
  const assigned = body
    .flatMap((part) => (part.type === "MethodDefinition" && part.kind === "constructor" ? part.value.body.body : []))
    .flatMap(targetsOf)
    .map(textOf);
  return body.filter(
    (part) =>
      part.type === "PropertyDefinition" &&
      !part.static &&
      !part.value &&
      assigned.includes(`this.${textOf(part.key)}`),
  );
}

function targetsOf(statement: Statement): Node[] {
  if (statement.type !== "ExpressionStatement" || statement.expression.type !== "AssignmentExpression") return [];
  return [statement.expression.left];
}

function isWithin(token: Token, { start, end }: Node): boolean {
  return start <= token.start && token.end <= end;
}

function edited(source: string, edits: readonly Edit[]): string {
  let out = "";
  let at = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    out += source.slice(at, start) + text;
    at = end;
  }
  return out + source.slice(at);
}
