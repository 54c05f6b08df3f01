import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { createServer, type Server } from "node:tls";
import { createLogger } from "@quorate/telemetry";
import { createCertificateAuthority, DnsServer, freePort, listenOnLoopback, tempFolder } from "@quorate/testkit";
import { guardHttp, handshakeOf, newSrvLookup } from "@quorate/tls";
import type { Discovery } from "../start-command.ts";
import { formatEndpoint } from "./endpoint-list.ts";
import { discoverEndpoints } from "./node-discover.ts";

const DOMAIN = "example.com";
const [ours, others] = [createCertificateAuthority("ours"), createCertificateAuthority("others")];
const folder = tempFolder();
const trustedCaFile = join(folder, "ca.crt");
const servers: Server[] = [];
let dns: DnsServer;
let ports: { readonly ours: number; readonly domain: number; readonly others: number; readonly down: number };

async function serveTls(certificate: { readonly cert: string; readonly key: string }): Promise<number> {
  const server = createServer(certificate);
  server.on("tlsClientError", () => {});
  const port = await listenOnLoopback(server);
  servers.push(server);
  return port;
}

function record(port: number, priority = 0): { name: string; port: number; priority: number; weight: number } {
  return { name: "localhost", port, priority, weight: 1 };
}

async function discover(options: Partial<Discovery>, { address } = dns): Promise<string[]> {
  const discovery = { domain: DOMAIN, serviceName: "", isInsecure: false, trustedCaFile: undefined, ...options };
  const logger = createLogger({ level: "info", format: "json" }, { sink: { write: () => {} }, wallMs: Date.now });
  const found = await discoverEndpoints(discovery, { lookup: newSrvLookup([address]), logger });
  return found.map(formatEndpoint).sort();
}

function at(...found: readonly number[]): string[] {
  return found.map((port) => `localhost:${port}`).sort();
}

describe("proxy/gateway/node-discover", () => {
  before(async () => {
    writeFileSync(trustedCaFile, ours.ca);
    ports = {
      ours: await serveTls(ours.issue("member")),
      domain: await serveTls(ours.issue("member", { hosts: [DOMAIN], ipv4: [] })),
      others: await serveTls(others.issue("member")),
      down: await freePort(),
    };
    dns = await DnsServer.start({
      [`_etcd-client-ssl._tcp.${DOMAIN}`]: Object.values(ports).map((port) => record(port)),
      [`_etcd-client._tcp.${DOMAIN}`]: [record(7)],
      [`_etcd-client-blue._tcp.${DOMAIN}`]: [record(8)],
    });
  });

  after(() => {
    dns.close();
    for (const server of servers) server.close();
  });

  it("accepts all members with insecure discovery", async () => {
    assert.deepEqual(await discover({ isInsecure: true }), at(...Object.values(ports), 7));
  });

  it("accepts reachable members that use TLS", async () => {
    assert.deepEqual(await discover({}), at(ports.ours, ports.domain, ports.others));
  });

  it("accepts members with a certificate from the given CAs for the domain, not one for their host alone", async () => {
    for (const domain of [DOMAIN, `${DOMAIN}.`]) {
      assert.deepEqual(await discover({ domain, trustedCaFile }), at(ports.domain));
    }
  });

  it("causes no rejection at a member that requires client certificates", async (t) => {
    const tls = { ...ours.issue("member", { hosts: [DOMAIN], ipv4: [] }), ca: ours.ca, requestCert: true };
    const [member, rejections] = [createHttpServer(), []];
    const bounds = { maxConnections: 9, maxNewcomers: 9, handshakeTimeoutMs: 60_000 };
    const onRefused = (_address, why) => rejections.push(why);
    guardHttp(member, { ...bounds, secure: handshakeOf(tls, ["h2", "http/1.1"]), onRefused });
    const port = await listenOnLoopback(member);
    t.after(() => member.close());
    const closed = new Promise((resolve) => member.on("connection", (raw) => raw.on("close", resolve)));
    const own = await DnsServer.start({ [`_etcd-client-ssl._tcp.${DOMAIN}`]: [record(port)] });
    t.after(() => own.close());
    const found = await discover({ trustedCaFile }, own);
    await closed;
    assert.deepEqual([found, rejections], [at(port), []]);
  });

  it("asks for the service with its suffix", async () => {
    assert.deepEqual(await discover({ serviceName: "blue", isInsecure: true }), at(8));
    assert.deepEqual(await discover({ serviceName: "blue" }), []);
  });

  it("fails if DNS has no records", async () => {
    await assert.rejects(
      discover({ domain: "example.org" }),
      /^Error: dns lookup errors: .*_etcd-client-ssl\._tcp\.example\.org/,
    );
  });
});
