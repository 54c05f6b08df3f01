/** Checks with Google's gRPC client for Node: calls, streams and errors, and many calls by two versions of it. */
import * as newest from "@grpc/grpc-js";
import * as older from "grpc-js-1.9";
import type { Part, PartResult } from "../../common/part.ts";
import type { System } from "../../common/system.ts";
import { runChecks } from "../checks.ts";
import { AUTH } from "./auth.ts";
import { CALLS } from "./calls.ts";
import { GrpcJs, type Library } from "./client.ts";
import { makeManyCalls } from "./many-calls.ts";
import { STREAMS } from "./streams.ts";

/** Far more than thousands of calls need; only a hang reaches it. */
const MANY_MS = 120_000;
const FEW = 3;

/** The part "grpc-js". */
export function testGrpcJs(part: Part): Promise<PartResult> {
  return runChecks(part, {
    checks: { ...CALLS, ...AUTH, ...STREAMS },
    open: ({ endpoints }) => new GrpcJs(endpoints),
    close: (client) => client.close(),
  });
}

/** The part "grpc-js-many": 20,000 calls by each version, half of them on one connection and half on a few. */
export function testGrpcJsMany(part: Part): Promise<PartResult> {
  const checks: Record<string, (system: System) => Promise<unknown>> = {};
  for (const [version, library] of Object.entries({ "1.9": older as unknown as Library, newest }))
    for (const connections of [1, FEW])
      checks[`many calls of grpc-js ${version}, connections: ${connections}`] = async ({ endpoints }) => {
        const client = new GrpcJs(endpoints, { library, connections });
        return makeManyCalls(client).finally(() => client.close());
      };
  return runChecks(part, { checks, open: (system) => system, close: () => {}, limitMs: MANY_MS });
}
