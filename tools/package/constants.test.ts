import assert from "node:assert/strict";
import { test } from "node:test";
import { withConstants, withInlinedNumbers } from "./constants.ts";

test("constants and classes of a bundle become constants again, and variables stay under any number", () => {
  const sources = ["const MAX = 1;\nexport class A {}\nlet count = 0;", "export let count = 1;\nlet later;"];
  const variables = "var count = 0;\nvar count2 = 1;\nvar later;\nfunction f() {\n  var inner = 1;\n}";
  assert.equal(
    withConstants(`var MAX = 1;\nvar A = class {};\n${variables}`, sources),
    `const MAX = 1;\nconst A = class {};\n${variables}`,
  );
});

test("a named number is inlined, except where its name means something else", () => {
  const inlined = withInlinedNumbers('const MAX = 2e3;\nf(MAX, "MAX", x.MAX, (MAX) => MAX);');
  assert.match(inlined, /^f\(2e3, "MAX", x\.MAX, \((\w+)\) => \1\);\n$/);
});

test("the values of an enum are inlined, and its object still serves other uses", () => {
  const inlined = withInlinedNumbers('const Kind = { A: 0, B: 1 };\nf(Kind.B, "Kind.B", Kind[x]);');
  assert.equal(inlined, 'const Kind$ = { A: 0, B: 1 };\nf(1, "Kind.B", Kind$[x]);\n');
});

test("products and infinities are inlined too", () => {
  assert.equal(withInlinedNumbers("const MAX = 2 * 1024;\nf(MAX, Number.NEGATIVE_INFINITY);"), "f(2048, -Infinity);\n");
});
