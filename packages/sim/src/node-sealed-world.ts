/**
 * While simulated code runs, real clocks, timers, randomness, files, sockets and processes throw. So a run depends only
 * on its plan, and nondeterminism fails at the first call instead of causing a seed that cannot be reproduced.
 */
import childProcess from "node:child_process";
import crypto from "node:crypto";
import dgram from "node:dgram";
import dns from "node:dns";
import fs from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import os from "node:os";
import { performance } from "node:perf_hooks";
import process from "node:process";
import timers from "node:timers";
import timersPromises from "node:timers/promises";
import tls from "node:tls";
import { assert, CodedError } from "@quorate/base";

/** Simulated code called a real API. */
export class SealedWorldError extends CodedError<{ readonly code: "SEALED_WORLD"; readonly name: string }> {
  constructor(name: string) {
    super(`the simulated code asked for ${name}`, { code: "SEALED_WORLD", name });
  }
}

// biome-ignore lint/complexity/noBannedTypes: any export of a module
type Holder = Record<string, Function | unknown>;
type Sealed = { readonly holder: Holder; readonly key: string; readonly descriptor: PropertyDescriptor | undefined };

let depth = 0;

/** Runs `run` with the real APIs disabled, and restores them afterwards, even if it throws. `run` must not be async. */
export function sealed<T>(run: () => T): T {
  // Node creates these streams lazily, which needs the file system.
  void process.stdout.writable;
  void process.stderr.writable;
  const closed: Sealed[] = [];
  try {
    if (depth === 0) close(closed);
    depth++;
    const result = run();
    assert(!(result instanceof Promise), "a sealed world does not wait");
    return result;
  } finally {
    depth = Math.max(0, depth - 1);
    if (depth === 0) open(closed);
  }
}

/** @param closed receives each replaced property at once, so that a partial seal can be undone. */
function close(closed: Sealed[]): void {
  for (const [holder, name, keys] of places()) for (const key of keys) closed.push(closeOne(holder, name, key));
  syncBuiltinESMExports();
}

function open(closed: readonly Sealed[]): void {
  for (const { holder, key, descriptor } of closed) {
    if (descriptor === undefined) delete holder[key];
    else Object.defineProperty(holder, key, descriptor);
  }
  syncBuiltinESMExports();
}

function closeOne(holder: Holder, name: string, key: string): Sealed {
  const descriptor = Object.getOwnPropertyDescriptor(holder, key);
  const original = holder[key] as (...args: unknown[]) => unknown;
  const label = name === "" ? key : `${name}.${key}`;
  Object.defineProperty(holder, key, {
    value: key === "Date" ? closedDate() : guarded(label, original),
    configurable: true,
    enumerable: descriptor?.enumerable ?? false,
    writable: true,
  });
  return { holder, key, descriptor };
}

/** Throws only while sealed, because Node may capture the function when it lazily loads one of its modules. */
function guarded(label: string, original: (...args: unknown[]) => unknown): unknown {
  return function closedFunction(this: unknown, ...args: unknown[]): unknown {
    if (depth > 0) throw new SealedWorldError(label);
    return Reflect.apply(original, this, args);
  };
}

function closedDate(): unknown {
  const refuse = (): never => {
    throw new SealedWorldError("Date");
  };
  return new Proxy(Date, {
    apply: refuse,
    construct: refuse,
    get(target, key, receiver) {
      if (key !== "now") return Reflect.get(target, key, receiver) as unknown;
      return () => {
        throw new SealedWorldError("Date.now");
      };
    },
  });
}

/** What is sealed: an object, its name in errors, and its keys. */
function places(): (readonly [Holder, string, readonly string[]])[] {
  const random = functionsOf(crypto as unknown as Holder).filter((key) => /^random|^generate/.test(key));
  const modules: Readonly<Record<string, object>> = {
    fs,
    "fs.promises": fs.promises,
    net,
    http,
    https,
    http2,
    tls,
    dgram,
    dns,
    child_process: childProcess,
    os,
    timers,
    "timers/promises": timersPromises,
  };
  return [
    [globalThis as Holder, "", ["Date", "setTimeout", "setInterval", "setImmediate", "queueMicrotask", "fetch"]],
    [Math as unknown as Holder, "Math", ["random"]],
    [performance as unknown as Holder, "performance", ["now"]],
    [process as unknown as Holder, "process", ["hrtime", "nextTick", "uptime", "cpuUsage", "memoryUsage"]],
    [crypto as unknown as Holder, "crypto", random],
    [globalThis.crypto as unknown as Holder, "crypto", ["getRandomValues", "randomUUID"]],
    ...Object.entries(modules).map(
      ([name, module]) => [module as Holder, name, functionsOf(module as Holder)] as const,
    ),
  ];
}

/** Plain functions; classes stay, because others extend and compare them. */
function functionsOf(holder: Holder): string[] {
  return Object.keys(holder).filter((key) => /^[a-z]/.test(key) && isOwnFunction(holder, key));
}

function isOwnFunction(holder: Holder, key: string): boolean {
  const descriptor = Object.getOwnPropertyDescriptor(holder, key);
  return typeof descriptor?.value === "function" && descriptor.configurable === true;
}
