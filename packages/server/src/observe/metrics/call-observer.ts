/** Counts client calls by method and logs slow ones, without allocating per call. */

import type { MethodName } from "@quorate/api";
import type { CallObserver } from "@quorate/fronts";
import { StatusCode } from "@quorate/grpc";
import { KVService, LeaseService, WatchService } from "@quorate/proto";
import type { SlowLog, TurnClock } from "@quorate/telemetry";
import { type Metrics, Operation } from "./metrics.ts";

export type CallObserverDeps = {
  readonly clock: TurnClock;
  readonly slow: SlowLog;
  readonly methods: () => readonly MethodName[];
};

const MS = 1_000;

/** A method, with the index of its series in the gRPC metrics. */
type Counted = { readonly index: number; readonly path: string; readonly isUnary: boolean; readonly isRange: boolean };

/** The statuses of a stream whose request is too large or cannot be decoded. */
const UNREADABLE: readonly StatusCode[] = [StatusCode.ResourceExhausted, StatusCode.Internal];

export function callObserver(metrics: Metrics, { clock, slow, methods }: CallObserverDeps): CallObserver {
  const { grpc, network, server } = metrics;
  const known: Counted[] = [];
  const countedAs = (method: number): Counted => {
    const found = known[method];
    if (found !== undefined) return found;
    const { service, name, type } = methods()[method]!;
    const path = `/${service}/${name}`;
    const counted = {
      index: grpc.indexOf(path),
      path,
      isUnary: type === "unary",
      isRange: path === KVService.range.path,
    };
    known[method] = counted;
    return counted;
  };
  return {
    started: (method) => {
      grpc.started(countedAs(method).index);
      return clock.now();
    },
    handled: (method, code: StatusCode, started) => {
      const { index, path, isUnary, isRange } = countedAs(method);
      const nowMs = clock.now();
      grpc.handled(index, code, (nowMs - started) / MS);
      if (isRange) server.requestSeconds.observe(Operation.Range, code === StatusCode.OK, (nowMs - started) / MS);
      if (isUnary) slow.callHandled(path, nowMs - started, nowMs);
      else if (UNREADABLE.includes(code)) {
        if (path === WatchService.watch.path) network.watchReceiveFailuresTotal++;
        if (path === LeaseService.leaseKeepAlive.path) network.leaseKeepAliveReceiveFailuresTotal++;
      }
    },
    received: (method, byteLength) => {
      network.clientGrpcReceivedBytesTotal += byteLength;
      grpc.received(countedAs(method).index);
    },
    sent: (method, byteLength) => {
      network.clientGrpcSentBytesTotal += byteLength;
      grpc.sent(countedAs(method).index);
    },
    requested: (isStream, version) => (isStream ? server.streamRequests : server.unaryRequests).increment(version),
  };
}
