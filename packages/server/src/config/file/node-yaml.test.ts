/** What etcd 3.5.30 does with the same text, where YAML of today would differ. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parseYaml } from "./node-yaml.ts";
import type { FileNode } from "./tree.ts";

function plain(node: FileNode | undefined): unknown {
  if (node === undefined) return undefined;
  if (node.kind === "value") return node.value;
  if (node.kind === "list") return node.items.map(plain);
  return Object.fromEntries([...node.entries].map(([key, value]) => [key, plain(value)]));
}

function read(text: string): { readonly value: unknown; readonly remarks: readonly string[] } {
  const tree = parseYaml(text);
  assert.ok(!("problem" in tree), JSON.stringify(tree));
  return { value: plain(tree.root), remarks: tree.remarks.map(({ what, place }) => `${place.line}: ${what}`) };
}

describe("server/config/file/node-yaml", () => {
  for (const [what, text, value] of [
    [
      "words of YAML 1.1",
      "a: yes\nb: 010\nc: 'no'\nd: \"1\"\ne: !!str 010",
      { a: true, b: 8, c: "no", d: "1", e: "010" },
    ],
    ["lists and blocks", "a: [x, 1,]\nb:\n- |\n  two\n  lines\n", { a: ["x", 1], b: ["two\nlines\n"] }],
    ["JSON", '{"a": {"b": [true, null]}}', { a: { b: [true, null] } }],
    ["ends of lines of every system", "a: 1\r\nb: 2\rc: 3\n", { a: 1, b: 2, c: 3 }],
    [
      "a merge over what stands before it",
      "x: &x {a: 1, b: 1}\ny: {a: 2, <<: *x, b: 2}",
      { x: { a: 1, b: 1 }, y: { a: 1, b: 2 } },
    ],
    [
      "a merge of several, the first of which counts",
      "x: &x {a: 1}\ny: &y {a: 2, b: 2}\n<<: [*x, *y]",
      { x: { a: 1 }, y: { a: 2, b: 2 }, a: 1, b: 2 },
    ],
    ["nothing", "", undefined],
    ["comments alone", "# a\n\n# b\n", undefined],
  ] as const) {
    it(`reads ${what}`, () => {
      assert.deepEqual(read(text), { value, remarks: [] });
    });
  }

  it("accepts the last of repeated keys and the first of several documents, and reports the others", () => {
    assert.deepEqual(read("a: 1\nb: 2\na: 3\n---\na: 4\n"), {
      value: { a: 3, b: 2 },
      remarks: ["3: an earlier value of the duplicate key a", "4: a second document"],
    });
  });

  for (const [text, line, column, problem] of [
    ["a: 1\n\tb: 2\n", 2, 1, /tab/i],
    ["a: 1\nb: [1\n", 3, 1, /\]/],
    ["a: 1\nb: *x\n", 2, 4, /&x/],
    ["a: &x {b: *x}\n", 1, 11, /&x/],
    ["a: *\n", 1, 4, /in quotes/],
    ["<<: 1\n", 1, 5, /section/],
    ["a: 1\nb:\u00a02\nc: 3\n", 2, 1, /no-break space/],
  ] as const) {
    it(`names the place in ${JSON.stringify(text)}`, () => {
      const tree = parseYaml(text);
      assert.ok("problem" in tree, JSON.stringify(tree));
      assert.deepEqual(tree.place, { line, column });
      assert.match(tree.problem, problem);
    });
  }
});
