import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { GLOBAL_FLAGS } from "./ctl/global-flags.ts";
import { flagName } from "./ctl/values.ts";
import { dispatch } from "./dispatch.ts";

const programOf = (line: string): string => dispatch(line.split(" ").filter(Boolean)).program;

describe("cli/dispatch", () => {
  it("starts a member for a member's flags, also for those that a client has too", () => {
    const lines = ["", "--help", "-h", "--version", "-v --name a", "--name get", "-data-dir get", "-wal-dir=x"];
    for (const line of [
      ...lines,
      "--discovery-srv get --name a",
      "--discovery-srv=x",
      "--key-file get",
      "--cert-file=x",
    ])
      assert.equal(programOf(line), "server", line);
  });

  it("finds a client command after every global flag", () => {
    for (const [key, { value, short }] of Object.entries(GLOBAL_FLAGS)) {
      const spellings = [`--${flagName(key)}`, ...(short === undefined ? [] : [`-${short}`])];
      for (const flag of spellings)
        for (const given of [`${flag}=x`, value === undefined ? flag : `${flag} export`])
          assert.equal(programOf(`${given} get a`), "ctl", given);
    }
    for (const line of ["-v", "gte a", "--endpoints x", "-wjson get a", "snapshot save f", "snapshot --user a save f"])
      assert.equal(programOf(line), "ctl", line);
  });

  it("loads etcdctl's printers only for endpoint and -w fields", () => {
    for (const line of ["endpoint health", "-wfields get a", "get a -w fields", "get a --write-out=FIELDS"])
      assert.equal(programOf(line), "etcdctl", line);
    assert.equal(dispatch(["get", "a"], { writeOut: '"fields"' }).program, "etcdctl");
    assert.equal(programOf("get a -w json"), "ctl");
  });

  it("never starts a member as etcdctl, and accepts its connection flags for a snapshot's file", () => {
    const linked = (line: string): unknown =>
      dispatch(line.split(" ").filter(Boolean), { command: "/usr/bin/etcdctl" });
    for (const line of ["", "--help"]) assert.deepEqual(linked(line), { program: "etcdctl", words: ["help"] });
    assert.deepEqual(linked("--name a"), { program: "etcdctl", words: ["--name", "a"] });
    assert.deepEqual(linked("--cacert ca -w table snapshot --debug status f --endpoints=a"), {
      program: "snapshot",
      words: ["snapshot", "status", "f", "-w", "table"],
    });
    assert.equal(dispatch([], { command: "/opt/etcdctl/quorate" }).program, "server");
  });

  it("leaves the other programs their arguments", () => {
    for (const line of ["snapshot", "snapshot restore save", "migrate check --endpoints x", "gateway start", "export"])
      assert.deepEqual(dispatch(line.split(" ")), { program: line.split(" ")[0], words: line.split(" ") });
    assert.deepEqual(dispatch(["-w", "table", "snapshot", "status", "f"]).words, [
      "snapshot",
      "status",
      "f",
      "-w",
      "table",
    ]);
    assert.deepEqual(dispatch(["help", "migrate", "check"]), {
      program: "migrate",
      words: ["migrate", "check", "--help"],
    });
  });

  it("finds etcdutl's commands after their own flags, also as etcdctl", () => {
    const lines = {
      "--data-dir snapshot snapshot restore f": "snapshot: snapshot restore --data-dir snapshot f",
      "snapshot --name a --skip-hash-check restore f": "snapshot: snapshot restore --name a --skip-hash-check f",
      "--write-out=table snapshot status f": "snapshot: snapshot status f --write-out=table",
      "--data-dir=d defrag": "etcdutl: etcdutl defrag --data-dir=d",
    };
    for (const command of ["/bin/etcdutl", "/bin/etcdctl"])
      for (const [line, expected] of Object.entries(lines)) {
        const { program, words } = dispatch(line.split(" "), { command });
        assert.equal(`${program}: ${words.join(" ")}`, expected);
      }
    for (const words of [[], ["--name", "a"]]) assert.equal(dispatch(words, { command: "etcdutl" }).program, "etcdutl");
    assert.equal(dispatch(["defrag"], { command: "etcdctl" }).program, "etcdctl");
  });
});
