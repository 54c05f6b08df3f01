import assert from "node:assert/strict";
import { test } from "node:test";
import { withLazyBuiltins } from "./builtins.ts";

test("names, new names and whole modules of Node mean the same without an import", async () => {
  const program = withLazyBuiltins(
    [
      'import {\n  join,\n  sep as sep2\n} from "node:path/posix";',
      'import * as util from "node:util";',
      'export const found = util.format("%s %s", join("a", "b"), sep2);',
    ].join("\n"),
  );
  assert.doesNotMatch(program, /import/);
  assert.equal((await import(`data:text/javascript,${encodeURIComponent(program)}`)).found, "a/b /");
});

test("packages are imported as before", () => {
  const line = 'import { parse } from "yaml";';
  assert.equal(withLazyBuiltins(line), line);
});
