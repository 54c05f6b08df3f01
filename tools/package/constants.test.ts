import assert from "node:assert/strict";
import { test } from "node:test";
import { withConstants } from "./constants.ts";

test("constants and classes of a bundle become constants again, and variables stay under any number", () => {
  const sources = ["const MAX = 1;\nexport class A {}\nlet count = 0;", "export let count = 1;\nlet later;"];
  const variables = "var count = 0;\nvar count2 = 1;\nvar later;\nfunction f() {\n  var inner = 1;\n}";
  assert.equal(
    withConstants(`var MAX = 1;\nvar A = class {};\n${variables}`, sources),
    `const MAX = 1;\nconst A = class {};\n${variables}`,
  );
});
