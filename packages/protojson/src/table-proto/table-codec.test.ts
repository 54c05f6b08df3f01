import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Random } from "@quorate/base";
import * as generated from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { fieldsOf, type TableField } from "../field-table.ts";
import * as table from "./index.ts";

type AnyMethod = generated.Method<unknown, unknown>;

const RUNS = 40;
/** Around the limits of each kind of number. */
const NUMBERS = [0n, 1n, 2n, 200n, 2n ** 31n, 2n ** 32n + 1n, 2n ** 53n - 1n];
const UNSAFE_OR_NEGATIVE = [2n ** 53n, 2n ** 63n, 2n ** 64n - 5n];
const TEXTS = ["", "a", "é\u{1f600}", "x".repeat(200)];
const VARINT_TYPES = ["bool", "int64", "uint64", "uint32", ...Object.keys(generated.ENUM_NAMES)];

function methodsOf(module: object): AnyMethod[] {
  return Object.entries(module)
    .filter(([name]) => /^[A-Z]\w+Service$/.test(name))
    .flatMap(([, service]) => Object.values<AnyMethod>(service))
    .filter(({ path }) => path.startsWith("/etcdserverpb."));
}

function varint(value: bigint | number): number[] {
  const w = new generated.Writer(new Uint8Array(10));
  w.id(BigInt(value));
  return [...w.bytes.subarray(0, w.pos)];
}

/** Each field is absent or appears once or twice, and lists of numbers are packed or not. */
function anyWire(message: string, random: Random, depth: number): number[] {
  const pick = <T>(from: readonly T[]): T => from[random.below(from.length)]!;
  const anyNumber = (): number[] => varint(pick(random.below(12) === 0 ? UNSAFE_OR_NEGATIVE : NUMBERS));
  const anyField = ({ number, type, isRepeated }: TableField): number[] => {
    const delimited = (bytes: readonly number[]): number[] =>
      [varint(number * 8 + 2), varint(bytes.length), bytes].flat();
    if (type === "string" || type === "bytes") return delimited([...generated.encodeUtf8(pick(TEXTS))]);
    if (!VARINT_TYPES.includes(type)) return delimited(depth === 0 ? [] : anyWire(type, random, depth - 1));
    if (isRepeated && random.below(2) === 0) return delimited([...anyNumber(), ...anyNumber()]);
    return [...varint(number * 8), ...anyNumber()];
  };
  const fields = fieldsOf(message);
  return fields.flatMap((field) => Array.from({ length: random.below(3) }, () => anyField(field)).flat());
}

/** What a method reads from the bytes and writes again, or its error. */
function outcomeOf(method: AnyMethod, side: "Request" | "Response", wire: Uint8Array): unknown {
  try {
    const message = method[`decode${side}`](wire);
    const w = new generated.Writer(new Uint8Array(method[`size${side}`](message)));
    method[`write${side}`](w, message);
    return { message, encoded: method[`encode${side}`](message), written: w.bytes };
  } catch (error) {
    if (!(error instanceof generated.ProtoError)) throw error;
    return { code: error.code, message: error.message };
  }
}

describe("protojson/table-codec", () => {
  const [actual, expected] = [methodsOf(table), methodsOf(generated)];

  it("exports the same names, and its own version of each method", () => {
    assert.deepEqual(Object.keys(table), Object.keys(generated));
    assert.deepEqual(Object.keys(table.MaintenanceService), Object.keys(generated.MaintenanceService));
    const headOf = (method: AnyMethod): unknown => [method.path, method.isClientStreaming, method.isServerStreaming];
    assert.deepEqual(actual.map(headOf), expected.map(headOf));
    assert.ok(actual.length > 40);
    assert.ok(actual.every((method) => !expected.includes(method)));
  });

  for (const [at, side] of (["Request", "Response"] as const).entries()) {
    it(`reads, writes and refuses each ${side.toLowerCase()} as the generated codec does`, () => {
      withSeed("table-codec", ({ prng }) => {
        for (const [i, method] of actual.entries()) {
          const type = generated.METHOD_MESSAGES[method.path]![at]!;
          for (let run = 0; run < RUNS; run++) {
            const wire = Uint8Array.from(anyWire(type, prng, 3));
            if (run % 4 === 0 && wire.length > 0) wire[prng.below(wire.length)] = prng.below(256);
            assert.deepEqual(outcomeOf(method, side, wire), outcomeOf(expected[i]!, side, wire));
          }
        }
      });
    });
  }
});
