import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { dataDir } from "@quorate/storage";
import { createLogger } from "@quorate/telemetry";
import { DnsServer, freePort, tempFolder } from "@quorate/testkit";
import { newSrvLookup } from "@quorate/tls";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { PeerClient } from "../peers/node-peer-client.ts";
import { planStart, type StartPlan } from "./node-start-plan.ts";

const logger = createLogger({ level: "info", format: "json" }, { sink: { write: () => {} }, wallMs: Date.now });

describe("server/start/node-start-plan", () => {
  it("plans the same cluster on each member that finds the others by DNS", async () => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const dns = await DnsServer.start({
      "_etcd-server._tcp.example.com": ports.map((port) => ({ name: "localhost", port, priority: 0, weight: 0 })),
    });
    const client = new PeerClient(undefined, logger);
    const root = tempFolder();
    const planOf = async (name: string, port: number | undefined): Promise<StartPlan> => {
      const url = `http://127.0.0.1:${port}`;
      const flags = [`--name=${name}`, `--initial-advertise-peer-urls=${url}`, `--listen-peer-urls=${url}`];
      const reading = readConfig(flags, {}, createConfigHost("0.0.0"));
      assert.ok(reading.kind === "run");
      const discovery = { kind: "dns", domain: "example.com", serviceName: "" } as const;
      const options = { ...reading.config, discovery };
      const deps = { client, logger, lookup: newSrvLookup([dns.address]) };
      const { lock, ...plan } = await planStart(options, dataDir(join(root, name)), deps);
      await lock.release();
      return plan;
    };
    try {
      const plans = [await planOf("a", ports[0]), await planOf("b", ports[1]), await planOf("c", ports[2])];
      assert.equal(new Set(plans.map(({ first }) => first?.clusterId)).size, 1);
      const ids = plans.map(({ first }) => first?.id);
      assert.equal(new Set(ids).size, ports.length);
      for (const { peers } of plans) assert.deepEqual(new Set(peers.map(({ id }) => id)), new Set(ids));
    } finally {
      client.close();
      dns.close();
    }
  });
});
