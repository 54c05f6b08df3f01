import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Flag, flag } from "./flag.ts";
import { formatHelp } from "./help.ts";
import { type FlagStyle, parseFlags } from "./parse.ts";

const FLAGS: readonly Flag[] = [
  { ...flag("string", "name", "default", "a name"), short: "n", oldName: "old-name" },
  flag("bool", "debug", "false", "a switch"),
  flag("uint", "count", "0", "a number"),
  flag("list", "items", "x", "a list"),
];

/** The given flags and the other arguments as one line, or the error. */
function parse(line: string, style: FlagStyle): string {
  const result = parseFlags(line.split(" "), FLAGS, style);
  if (result.kind !== "flags") return result.kind === "help" ? "help" : result.problem;
  return [...Array.from(result.given, ([name, text]) => `${name}:${text}`), ...result.args].join(" ");
}

describe("flags/parse", () => {
  for (const [line, go, pflag = go] of [
    ["--name a --name=b=c --debug", "name:b=c debug:true"],
    ["--name= --debug=0", "name: debug:0"],
    ["--name --debug", "name:--debug"],
    ["--debug false", "debug:true false"],
    ["--items a --items=b,c", "items:a,b,c"],
    ["-- --debug", "--debug"],
    ["-h --nope", "help"],
    ["file --debug -", "file --debug -", "debug:true file -"],
    ["-name a", "name:a", "name:ame a"],
    ["-n=a", "flag provided but not defined: -n", "name:a"],
    ["--old-name=a", "name:a", "unknown flag: --old-name"],
    ["---name", "bad flag syntax: ---name", "unknown flag: ---name"],
    ["--name", "flag needs an argument: -name", "flag needs an argument: --name"],
    [
      "--count=x",
      'invalid value "x" for flag -count: parse error',
      'invalid argument "x" for "--count" flag: parse error',
    ],
    [
      "--debug=x",
      'invalid boolean value "x" for -debug: parse error',
      'invalid argument "x" for "--debug" flag: parse error',
    ],
  ] as const) {
    it(`parses ${line} in both styles`, () => assert.deepEqual([parse(line, "go"), parse(line, "pflag")], [go, pflag]));
  }

  it("returns typed values, and the defaults of the other flags", () => {
    const line = parseFlags(["--count=0x10", "--items", " a,,b", "--debug=false"], FLAGS, "pflag");
    assert.ok(line.kind === "flags");
    const { values } = line;
    assert.deepEqual([values.number("count"), values.texts("items"), values.text("name")], [16, ["a", "b"], "default"]);
    assert.deepEqual(
      [values.isGiven("debug"), values.isDefault("debug"), values.isDefault("count")],
      [true, true, false],
    );
  });
});

describe("flags/help", () => {
  it("lists flags in both styles", () => {
    const help = { usage: [["p [flags]", "Run."]], sections: [["Flags", FLAGS.slice(0, 2)]] } as const;
    const start = "Usage:\n  p [flags]\n    Run.\n\nFlags:\n";
    assert.equal(formatHelp(help, "go"), `${start}  --name 'default'\n    a name\n  --debug 'false'\n    a switch\n`);
    assert.equal(
      formatHelp(help, "pflag"),
      `${start}  -n, --name TEXT\n      a name (default)\n  --debug\n      a switch\n`,
    );
  });

  it("wraps at 120 columns, and keeps a longer word whole", () => {
    const lines = [`${"a".repeat(118)} b`, "c", "d".repeat(130), "e"];
    assert.equal(formatHelp({ about: [lines.join(" ")], usage: [] }, "go"), `${lines.join("\n")}\n\nUsage:\n`);
  });
});
