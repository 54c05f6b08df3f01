import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isolateHistory, redo, undo } from "@codemirror/commands";
import type { EditorState, StateCommand, TransactionSpec } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import type { Prng } from "@quorate/base";
import { rounds, withSeed } from "@quorate/testkit";
import { randomText } from "../../testing/random-text.ts";
import { hexLines, parseHex } from "../value-text.ts";
import { exactState, exactText, insertLine, replacement, stepOverEnding } from "./exact-text.ts";

/** Makes the transactions that CodeMirror's view makes of keys and of the clipboard. */
class Typist {
  state: EditorState;

  constructor(text: string) {
    this.state = exactState(text);
  }

  get text(): string {
    return exactText(this.state);
  }

  apply(...specs: TransactionSpec[]): this {
    this.state = this.state.update(...specs, { annotations: isolateHistory.of("full") }).state;
    return this;
  }

  run(command: StateCommand): this {
    const dispatch = ({ state }: { state: EditorState }): void => {
      this.state = state;
    };
    command({ state: this.state, dispatch });
    return this.apply();
  }

  select(anchor: number, head = anchor): this {
    return this.apply({ selection: { anchor, head } });
  }

  type(text: string): this {
    return this.apply(this.state.replaceSelection(text), { userEvent: "input.type" });
  }

  /** One character, which a CR or an LF is to CodeMirror. */
  erase(direction: 1 | -1, length = 1): this {
    const { head } = this.state.selection.main;
    const [from, to] = [Math.min(head, head + direction * length), Math.max(head, head + direction * length)];
    return this.apply({ changes: { from, to }, selection: { anchor: from }, userEvent: "delete" });
  }

  cut(): string {
    const { from, to } = this.state.selection.main;
    const filters = this.state.facet(EditorView.clipboardOutputFilter);
    const text = filters.reduce((given, filter) => filter(given, this.state), this.state.sliceDoc(from, to));
    this.apply({ changes: { from, to }, userEvent: "delete.cut" });
    return text;
  }

  paste(clipboard: string): this {
    const filters = this.state.facet(EditorView.clipboardInputFilter);
    const text = filters.reduce((given, filter) => filter(given, this.state), clipboard);
    return this.apply(this.state.replaceSelection(text), { userEvent: "input.paste" });
  }
}

const unitsOf = (text: string): string[] => text.match(/\r\n|./gsu) ?? [];

/** Makes one random edit, and returns the document that a plain string gives for it. */
function editRandomly(prng: Prng, typist: Typist, doc: string, firstEnding: string): string {
  const units = unitsOf(doc);
  const from = prng.below(units.length + 1);
  const to = from + prng.below(Math.min(6, units.length - from + 1));
  const [head, middle, tail] = [
    units.slice(0, from).join(""),
    units.slice(from, to).join(""),
    units.slice(to).join(""),
  ];
  typist.select(head.length, head.length + middle.length);
  const lengthOf = (unit: string): number => (unit === "\r\n" ? 1 : unit.length);
  switch (prng.pick(["type", "enter", "backspace", "delete", "move"] as const)) {
    case "type": {
      const word = prng.pick(["x", " ", "\u00e9", "\u{1f600}"]);
      typist.type(word);
      return head + word + tail;
    }
    case "enter":
      typist.run(insertLine);
      return head + (/\r?\n/.exec(doc)?.[0] ?? firstEnding) + /^[ \t]*/.exec(head.split("\n").at(-1)!)![0] + tail;
    case "backspace":
      if (from > 0) typist.select(head.length).erase(-1, lengthOf(units[from - 1]!));
      return from > 0 ? units.toSpliced(from - 1, 1).join("") : doc;
    case "delete":
      if (from < units.length) typist.select(head.length).erase(1, lengthOf(units[from]!));
      return units.toSpliced(from, 1).join("");
    case "move": {
      const rest = unitsOf(head + tail);
      const at = rest.slice(0, prng.below(rest.length + 1)).join("").length;
      const clipboard = typist.cut();
      // As on Windows.
      typist.select(at).paste(prng.below(2) === 0 ? clipboard : clipboard.replace(/(?<!\r)\n/g, "\r\n"));
      return (head + tail).slice(0, at) + middle + (head + tail).slice(at);
    }
  }
}

describe("dashboard/keys/code/exact-text", () => {
  it("changes no byte outside of random edits, and undoes and redoes them exactly", () => {
    withSeed("keys/code/exact-text", ({ prng }) => {
      for (let round = 0; round < rounds(200, 30_000); round++) {
        const text = randomText(prng);
        const mark = text.startsWith("\uFEFF") ? "\uFEFF" : "";
        const typist = new Typist(text);
        let doc = text.slice(mark.length);
        for (let step = 0; step < 8; step++) {
          const before = doc;
          doc = editRandomly(prng, typist, doc, /\r?\n/.exec(text)?.[0] ?? "\n");
          assert.equal(typist.text, mark + doc, JSON.stringify({ before, expected: doc, got: typist.text }));
        }
        for (let step = 0; step < 16; step++) typist.run(undo);
        assert.equal(typist.text, text);
        for (let step = 0; step < 16; step++) typist.run(redo);
        assert.equal(typist.text, mark + doc);
      }
    });
  });

  it("changes only the typed byte of a random binary value", () => {
    withSeed("keys/code/exact-text", ({ prng }) => {
      for (let round = 0; round < rounds(50, 5_000); round++) {
        const value = Uint8Array.from({ length: 1 + prng.below(60) }, () => prng.below(256));
        const at = prng.below(value.length);
        const typist = new Typist(hexLines(value).join("\n")).select(3 * at, 3 * at + 2);
        assert.deepEqual(parseHex(typist.type("ff").text), value.with(at, 0xff));
      }
    });
  });

  it("keeps a byte order mark at the start, and only there", () => {
    assert.equal(new Typist("\uFEFFa").run(insertLine).text, "\uFEFF\na");
    assert.equal(new Typist("\uFEFFa").select(0, 1).paste("\uFEFFnew").text, "\uFEFFnew");
    assert.equal(new Typist("a\n").select(2).paste("\uFEFFnew").text, "a\nnew");
    assert.equal(new Typist("").paste("\uFEFFnew").text, "\uFEFFnew");
  });

  it("treats a CRLF as one character", () => {
    assert.equal(new Typist("a\r\nb").select(2).type("x").text, "ax\r\nb");
    assert.equal(new Typist("a\r\nb").select(1).run(stepOverEnding(false)).type("x").text, "a\r\nxb");
    assert.equal(new Typist("a\r\nb").select(1).run(stepOverEnding(true)).type("x").text, "axb");
    assert.equal(new Typist("ab\r\nc").erase(1, 3).text, "\r\nc");
    assert.equal(new Typist("a\r\nb").select(4).run(insertLine).type("c").text, "a\r\nb\r\nc");
  });

  it("gives text from elsewhere the line ending of the value, unless that has none or several", () => {
    const pasted = ["a\r\n", "a\n", "a", "a\n\r\n"].map((text) => new Typist(text).paste("1\n2\r\n").text);
    assert.deepEqual(pasted, ["1\r\n2\r\na\r\n", "1\n2\na\n", "1\n2\r\na", "1\n2\r\na\n\r\n"]);
  });

  it("undoes a replacement of the whole text", () => {
    const typist = new Typist("\uFEFF[1]\r\n");
    assert.equal(replacement(typist.state, "[1]"), undefined);
    assert.equal(typist.apply(replacement(typist.state, "\uFEFF[\n1]")!).text, "\uFEFF[\n1]");
    assert.equal(typist.run(undo).text, "\uFEFF[1]\r\n");
  });
});
