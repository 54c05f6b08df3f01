/** The client commands without a cluster: help, completion and usage errors. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { VERSION } from "@quorate/base";
import { freePort, tempFolder } from "@quorate/testkit";
import { COMMANDS } from "../ctl/node-commands.ts";
import { parseCommandLine } from "../ctl/node-parse.ts";
import { Ctl, INSTALLED } from "../testing/node-ctl.ts";

const parse = (line) => parseCommandLine(COMMANDS, line.split(" "));

describe("cli/process-ctl-usage", () => {
  let ctl: Ctl;
  before(async () => {
    ctl = new Ctl({ ETCDCTL_ENDPOINTS: `127.0.0.1:${await freePort()}` });
  });

  it("fits help on one screen, and names every command there", async () => {
    const [overview, flags] = await Promise.all([ctl.run("help"), ctl.run("help", "flags")]);
    for (const { code, out } of [overview, flags]) {
      const lines = out.trimEnd().split("\n");
      assert.ok(code === 0 && lines.length < 24 && lines.every((line) => line.length <= 80), out);
    }
    for (const { name } of COMMANDS) assert.match(overview.out, new RegExp(`\\s${name}\\b`));
  });

  it("has help within 80 columns for every command", () => {
    const pathsOf = (rows) =>
      rows.flatMap(({ name, commands = [] }) => [name, ...pathsOf(commands).map((p) => `${name} ${p}`)]);
    for (const path of pathsOf(COMMANDS)) {
      const { text } = parse(`${path} --help`);
      assert.ok(text.startsWith(`Usage: quorate ${path.split(" ")[0]}`), text);
      assert.doesNotMatch(text.split("Examples:")[0], /.{81}/, path);
    }
  });

  it("prints its version for a lone -v", async () => {
    assert.deepEqual(await ctl.run("-v"), { code: 0, out: `quorate ${VERSION}\n`, err: "" });
  });

  it("suggests what a mistyped word means, and escapes it", async () => {
    const { code, out, err } = await ctl.run("wach\x1b", "a");
    assert.deepEqual([code, out], [2, ""]);
    assert.match(err, /'wach\\u001b'\n.*Did you mean watch\?/);
    assert.throws(() => parse("lease grnt 5"), /Did you mean grant\?/);
    assert.throws(() => parse("gte --help"), /Did you mean get\?/);
    assert.throws(() => parse("get a --prefx"), /Did you mean --prefix\?/);
    assert.throws(() => parse("get a --pasword=secret"), /unknown option '--pasword'\n/);
    assert.throws(() => parse("lease"), /needs a command.*keep-alive/s);
    assert.throws(() => parse("get a --rev x"), /--rev must be a whole number, not "x"/);
  });

  it("reads flags as etcdctl does", () => {
    const line = parse(
      "--endpoints a,b -w=json get --prefix=false --endpoints=c --keys-only=true --dial-timeout 1m -- -k",
    );
    assert.deepEqual(line.globals, { endpoints: ["a", "b", "c"], writeOut: "json", dialTimeout: 60_000 });
    assert.deepEqual([line.args, line.flags.prefix, line.flags.keysOnly], [["-k"], false, true]);
    assert.deepEqual(parse("put k -5").args, ["k", "-5"]);
    assert.deepEqual(parse("lock l --ttl 5 -- ls --json --help").args, ["l", "ls", "--json", "--help"]);
  });

  it("names a refused connection, and a variable with a wrong value", async () => {
    const refused = await ctl.run("get", "a");
    assert.equal(refused.code, 3);
    assert.match(refused.err, /^Error: cannot connect to http:\/\/127.0.0.1:\d+: .*ECONNREFUSED.*\nCheck --endpoints/);
    const wrong = await ctl.with({ ETCDCTL_DIAL_TIMEOUT: "5" }).run("get", "a");
    assert.equal(wrong.code, 2);
    assert.match(wrong.err, /ETCDCTL_DIAL_TIMEOUT must be a duration/);
  });

  it("hands --discovery-srv to the client, in place of ETCDCTL_ENDPOINTS", async () => {
    assert.match((await ctl.run("get", "a", "-d", "not/a/domain")).err, /must be a domain name/);
  });

  const folder = tempFolder();
  symlinkSync(INSTALLED, join(folder, "quorate"));
  const SCRIPTS = {
    bash: `eval "$(quorate completion bash)"; COMP_LINE=$LINE COMP_POINT=\${#LINE} _quorate; printf '%s\\n' "\${COMPREPLY[@]}"`,
    zsh: `compdef() {}; _describe() { print -l -- $found }; eval "$(quorate completion zsh)"
      words=("\${(@s: :)LINE}"); CURRENT=$#words; _quorate`,
    fish: 'quorate completion fish | source; complete -C "$LINE"',
  };
  for (const [shell, script] of Object.entries(SCRIPTS)) {
    const skip = spawnSync(shell, ["--version"]).error === undefined ? false : `${shell} is not on the PATH`;
    it(`completes in ${shell}`, { skip }, () => {
      for (const [LINE, expected] of [
        ["quorate --endpoints a:1 lease ke", ["keep-alive"]],
        ["quorate get a --pr", ["--prefix", "--print-value-only"]],
        ["quorate get a --order ", ["ascend", "descend"]],
      ]) {
        const env = { PATH: `${folder}:${process.env.PATH}`, HOME: folder, LINE };
        const { stdout, stderr } = spawnSync(shell, ["-c", script], { env, encoding: "utf8" });
        assert.deepEqual(stdout.match(/^[\w-]+/gm), expected, stderr);
      }
    });
  }
});
