import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { describe, it } from "node:test";
import { errorText, printable, shellWord } from "./terminal-text.ts";

const PIECES = [
  ..."a-'\"\\%!$`~*;) \n\r\t7\u00e9",
  "\u001b[2J",
  "\u009b",
  "\u202e",
  "\u{e0001}",
  "%s",
  "\\n",
  "$(echo x)",
];
const WORDS = ["", ...PIECES.flatMap((piece) => [piece, `${piece}\u0007${piece}`, `${piece}${piece}a`])];

describe("flags/terminal-text", () => {
  for (const shell of ["sh", "dash", "bash"]) {
    const skip = spawnSync(shell, ["-c", ":"]).status !== 0 && `there is no ${shell}`;
    it(`writes words that ${shell} reads back as they were`, { skip }, () => {
      const input = `printf '%s\\0' ${WORDS.map(shellWord).join(" ")}`;
      const { stdout, stderr } = spawnSync(shell, { input, encoding: "utf8" });
      assert.deepEqual(stdout.split("\0"), [...WORDS, ""], stderr);
    });
  }

  it("leaves no control character in a word, but for newlines at its end", () => {
    for (const word of WORDS) assert.doesNotMatch(shellWord(word).replace(/\n+'$/, ""), /[\p{Cc}\p{Cf}]/u);
  });

  it("escapes what a terminal would obey, so that JSON keeps its meaning", () => {
    for (const word of WORDS) {
      const json = printable(JSON.stringify(word));
      assert.doesNotMatch(json, /[\p{Cc}\p{Cf}]/u);
      assert.equal(JSON.parse(json), word);
    }
    assert.equal(printable("caf\u00e9 \u6771\u4eac\n"), "caf\u00e9 \u6771\u4eac\\n");
  });

  it("keeps the lines of an error, without passwords", () => {
    assert.equal(errorText("a\u001bb\nhttp://u:p@h:1"), "Error: a\\u001bb\nhttp://u:xxxxx@h:1\n");
  });
});
