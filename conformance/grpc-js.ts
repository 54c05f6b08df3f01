/** Checks with Google's gRPC client for Node: calls, streams and errors, and many calls by two versions of it. */
import * as newest from "@grpc/grpc-js";
import * as older from "grpc-js-1.9";
import { runChecks } from "./checks.ts";
import { AUTH } from "./grpc-js-auth.ts";
import { CALLS } from "./grpc-js-calls.ts";
import { GrpcJs, type Library } from "./grpc-js-client.ts";
import { makeManyCalls } from "./grpc-js-many.ts";
import { STREAMS } from "./grpc-js-streams.ts";
import type { Part, PartResult } from "./part.ts";
import type { System } from "./system.ts";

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
