import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { clientEndpoints } from "@quorate/fronts";
import { LabCluster } from "@quorate/harness";
import { profileHandlers, traceHandlers } from "@quorate/http";
import { JSON_PATHS } from "@quorate/protojson";
import { Exposition } from "@quorate/telemetry";
import { ROOT } from "../tidy/repository.ts";
import { presentFiles, referenceFiles } from "./files.ts";
import { LIBRARIES, libraryPages } from "./libraries.ts";
import { metricsPage } from "./metrics.ts";
import { openApi } from "./openapi.ts";

describe("tools/reference", () => {
  it("is up to date", () => {
    const files = referenceFiles();
    const present = presentFiles();
    const stale = [...new Set([...files.keys(), ...present.keys()])].filter(
      (name) => files.get(name) !== present.get(name),
    );
    assert.deepEqual(stale, [], `docs/reference is stale (${stale.join(", ")}): run \`npm run reference\``);
  });

  it("has every metric, also those that appear only with their first series", (t) => {
    const family = t.mock.method(Exposition.prototype, "family");
    const page = metricsPage();
    const missing = family.mock.calls
      .map((call) => call.arguments[0])
      .filter((name) => !page.includes(`| \`${name}\` |`));
    assert.ok(family.mock.callCount() > 0);
    assert.deepEqual(missing, [], "give these a series in packages/telemetry/src/testing");
  });

  it("has every library, and every value that it exports", async () => {
    const { exports } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
    const names = Object.keys(exports)
      .filter((path) => path !== "./package.json")
      .map((path) => `quorate${path.slice(1)}`);
    assert.deepEqual(LIBRARIES.map(({ name }) => name).sort(), names.sort());
    const pages = new Map(libraryPages());
    for (const { name, file } of LIBRARIES) {
      // A name is a heading, the start of an item, or a part of the paragraph that lists the remaining exports.
      const lines = pages.get(file)!.match(/^(## \w+|- `\w+`|`\w+`.*)/gm)!;
      const listed = new Set(lines.join().match(/\w+/g));
      assert.deepEqual(
        Object.keys(await import(name)).filter((value) => !listed.has(value)),
        [],
        name,
      );
    }
  });

  it("has exactly the HTTP endpoints that a member serves", async (t) => {
    const flags = ["--log-level=debug"];
    const member = await (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags })).leader();
    const statusOf = async (method: string, path: string): Promise<number> => {
      // A malformed request reaches its method, and has no effect. Neither has a profile of no duration.
      const target = path.replace("{key}", "a/b").replace(/profile$/, "$&?seconds=0");
      // A watch would ignore it and send nothing.
      const text = path === "/v3/watch" ? '{"create_request":{"key":"YQ=="}}' : "?";
      const body = method === "POST" || method === "PUT" ? text : null;
      const response = await fetch(`http://127.0.0.1:${member.place.clientPort}${target}`, { method, body });
      await response.body?.cancel();
      return response.status;
    };
    const { paths } = openApi();
    for (const [path, item] of Object.entries(paths)) {
      for (const [method, { responses }] of Object.entries(item)) {
        const status = await statusOf(method.toUpperCase(), path);
        const isExpected = JSON_PATHS.has(path)
          ? status === 200 || status === 400
          : status !== 404 && status in responses;
        assert.ok(isExpected, `${method} ${path}: ${status}`);
      }
    }
    // Only a strict audit log adds a route. The handlers use their other dependencies when they are called.
    const unused = { server: {} } as never;
    const routes = [
      ...clientEndpoints(unused),
      ...profileHandlers(unused, []),
      ...traceHandlers(unused),
      ...JSON_PATHS,
    ];
    for (const [path] of routes.filter(([path]) => !(path in paths)))
      assert.equal(await statusOf("GET", path), 404, path);
  });
});
