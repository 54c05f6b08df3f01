import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { textsOf } from "@quorate/flags";
import { readMigrateCommand } from "./command.ts";

const HOST = {
  readFile: (path) => {
    if (path.startsWith("/none")) throw new Error(`no ${path}`);
    return `text of ${path}`;
  },
};

const read = (argv, env = {}) => readMigrateCommand(argv, env, HOST);

function requestOf(flags, env) {
  const command = read(["check", ...flags], env);
  return command.kind === "check" ? command.request : assert.fail(JSON.stringify(command));
}

function problemOf(argv, env) {
  const command = read(argv, env);
  return command.kind === "refuse" ? command.problem : assert.fail(`no problem but ${command.kind}`);
}

describe("cli/migrate/command", () => {
  it("has etcdctl's defaults", () => {
    const { endpoints, connection, user, format, isBack, variables } = requestOf([]);
    assert.deepEqual(textsOf(endpoints), ["http://127.0.0.1:2379"]);
    assert.deepEqual(connection, {
      tls: undefined,
      skipsVerification: false,
      dialTimeoutMs: 2_000,
      commandTimeoutMs: 5_000,
    });
    assert.deepEqual([user, format, isBack, variables.size], [undefined, "simple", false, 0]);
  });

  it("reads etcdctl's variables, and prefers flags", () => {
    const env = {
      ETCDCTL_ENDPOINTS: "a:1,b:2",
      ETCDCTL_COMMAND_TIMEOUT: "1m",
      ETCDCTL_CACERT: "",
      ETCDCTL_USER: "root:a:b",
    };
    const { endpoints, connection, user, variables } = requestOf([], env);
    assert.deepEqual(textsOf(endpoints), ["http://a:1", "http://b:2"]);
    assert.equal(connection.commandTimeoutMs, 60_000);
    assert.deepEqual(user, { name: "root", password: "a:b" });
    assert.equal(variables.size, 0);
    assert.deepEqual(textsOf(requestOf(["--endpoints=c:3"], env).endpoints), ["http://c:3"]);
  });

  it("connects with TLS where an endpoint or a flag says so", () => {
    const urls = (...flags) => textsOf(requestOf(["--endpoints=a:1,http://b:2,https://c:3", ...flags]).endpoints);
    assert.deepEqual(urls(), ["http://a:1", "http://b:2", "https://c:3"]);
    for (const flag of ["--cacert=ca.crt", "--insecure-transport=false"]) {
      assert.deepEqual(urls(flag), ["https://a:1", "http://b:2", "https://c:3"]);
    }
    assert.equal(requestOf(["--cacert=ca.crt"]).connection.tls.ca, "text of ca.crt");
  });

  it("exports the variables that etcdctl lacks, but no password", () => {
    const flags = ["--cacert=ca.crt", "--user=root:secret", "--dial-timeout=1s", "--endpoints=a:1"];
    assert.deepEqual(
      [...requestOf(flags).variables],
      [
        ["ETCDCTL_CACERT", "ca.crt"],
        ["ETCDCTL_USER", "root"],
      ],
    );
    assert.equal(requestOf(["--cacert=ca.crt"], { ETCDCTL_CACERT: "ca.crt" }).variables.size, 0);
  });

  it("lets a token or a domain replace the variables for a user and for endpoints", () => {
    const env = { ETCDCTL_ENDPOINTS: "a:1", ETCDCTL_USER: "bob:x" };
    const { srv, user, token, variables } = requestOf(["-d", "example.com", "--auth-jwt-token=a.b.c"], env);
    assert.deepEqual([srv.domain, user, token, variables.size], ["example.com", undefined, "a.b.c", 0]);
    assert.match(problemOf(["check", "--discovery-srv=a", "--endpoints=a:1"]), /only one of/);
  });

  it("rejects invalid command lines", () => {
    assert.match(problemOf(["stop"]), /^unknown command "stop" for "quorate migrate"/);
    assert.match(problemOf(["--x"]), /^unknown flag: --x/);
    assert.match(problemOf(["check", "--x"]), /^unknown flag: --x/);
    assert.match(problemOf(["check", "m1:2379"]), /^"m1:2379" is not a flag; pass endpoints with --endpoints/);
    assert.match(problemOf(["check", "-w", "table"]), /^--write-out must be simple or json, not "table"/);
    assert.match(problemOf(["check", "--user=root"]), /^the password of "root" is missing/);
    assert.match(problemOf(["check", "--cacert=/none/ca"]), /^--cacert cannot be read: no \/none\/ca/);
    assert.match(problemOf(["check", "--cert=a"]), /must both be present/);
    assert.match(problemOf(["check", "--endpoints=a"]), /^error parsing endpoint "a"/);
    assert.match(problemOf(["check"], { ETCDCTL_DIAL_TIMEOUT: "5" }), /^invalid argument "5" for "--dial-timeout"/);
    assert.match(problemOf(["check", "--dial-timeout=0s"]), /^timeouts must be >0/);
  });

  it("prints help, with flags only for the command itself", () => {
    const [group, command] = [read([]), read(["check", "-h"])];
    assert.ok(group.kind === "print" && command.kind === "print");
    assert.match(group.text, /See "quorate migrate check --help"\.\n$/);
    assert.match(command.text, /^ {2}-w, --write-out TEXT$/m);
  });
});
