import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type GatewayRequest, readGatewayCommand } from "./command.ts";
import { formatEndpoint } from "./endpoint-list.ts";

function requestOf(...flags: readonly string[]): GatewayRequest {
  const command = readGatewayCommand(["start", ...flags]);
  assert.equal(command.kind, "start", JSON.stringify(command));
  return command.kind === "start" ? command.request : assert.fail();
}

function problemOf(...argv: readonly string[]): string {
  const command = readGatewayCommand(argv);
  return command.kind === "refuse" ? command.problem : `no problem but ${command.kind}`;
}

describe("proxy/gateway/command", () => {
  it("has etcd's defaults", () => {
    const { listen, endpoints, discovery, retryDelayMs } = requestOf();
    assert.deepEqual([listen.host, listen.port], ["127.0.0.1", 23_790]);
    assert.deepEqual(endpoints?.map(formatEndpoint), ["127.0.0.1:2379"]);
    assert.equal(discovery, undefined);
    assert.equal(retryDelayMs, 60_000);
  });

  it("accepts endpoints as addresses and as URLs, in one flag or several", () => {
    const { endpoints } = requestOf("--endpoints", "m1:2379,https://m2:2379/", "--endpoints=[::1]:9");
    assert.deepEqual(endpoints?.map(formatEndpoint), ["m1:2379", "m2:2379", "[::1]:9"]);
  });

  it("accepts flags before the command", () => {
    const command = readGatewayCommand(["--endpoints", "start:1", "start", "--retry-delay=1s"]);
    if (command.kind !== "start") assert.fail();
    assert.deepEqual(command.request.endpoints?.map(formatEndpoint), ["start:1"]);
    assert.equal(command.request.retryDelayMs, 1_000);
  });

  it("ignores the default of --endpoints with DNS discovery", () => {
    const flags = ["--discovery-srv=example.com", "--discovery-srv-name=a", "--trusted-ca-file=ca.crt"];
    assert.deepEqual(requestOf(...flags).discovery, {
      domain: "example.com",
      serviceName: "a",
      isInsecure: false,
      trustedCaFile: "ca.crt",
    });
    assert.equal(requestOf(...flags).endpoints, undefined);
    assert.equal(requestOf(...flags, "--endpoints=m1:1").endpoints?.length, 1);
    assert.equal(requestOf(...flags, "--insecure-discovery").discovery?.isInsecure, true);
  });

  it("rejects invalid command lines", () => {
    assert.match(problemOf("stop"), /^unknown command "stop" for "quorate gateway"/);
    assert.match(problemOf("--x"), /^unknown flag: --x/);
    assert.match(problemOf("start", "--x"), /^unknown flag: --x/);
    assert.match(problemOf("start", "x"), /^unknown command "x"/);
    assert.equal(problemOf("start", "--endpoints=m1"), 'error parsing endpoint "m1"');
    assert.equal(problemOf("start", "--endpoints=:1"), 'error parsing endpoint ":1"');
    assert.equal(problemOf("start", "--endpoints="), "no endpoints found");
    assert.equal(problemOf("start", "--listen-addr=23790"), "failed to validate listen address: 23790");
    assert.match(problemOf("start", "--retry-delay=60"), /^invalid argument "60" for "--retry-delay" flag/);
  });

  it("prints help, with flags only for the command itself", () => {
    const [group, command] = [readGatewayCommand([]), readGatewayCommand(["start", "-h"])];
    assert.ok(group.kind === "print" && command.kind === "print");
    assert.match(group.text, /See "quorate gateway start --help"\.\n$/);
    assert.match(command.text, /^ {2}--retry-delay TEXT$/m);
  });
});
