/** Encodes request headers as grpc-go does. It indexes even the timeout, so the table changes with every call. */
import { HpackEncoder } from "../hpack/encoder.ts";
import { HeaderField } from "../hpack/header-field.ts";

export function newGoEncoder(): HpackEncoder {
  return new HpackEncoder(() => true);
}

export function goFields(path: string, timeout: string): HeaderField[] {
  return Object.entries({
    ":method": "POST",
    ":scheme": "http",
    ":path": path,
    ":authority": "127.0.0.1",
    "content-type": "application/grpc",
    "user-agent": "grpc-go/1.71.0",
    te: "trailers",
    "grpc-timeout": timeout,
    "client-api-version": "3.5",
  }).map(([name, value]) => new HeaderField(name, value));
}

/**
 * Returns the header blocks of `count` calls, each with another timeout of about a minute. They refer only to table
 * entries that they have added, so a connection may send them in a cycle.
 */
export function goBlocks(path: string, count: number): Uint8Array[] {
  const encoder = newGoEncoder();
  return Array.from({ length: count }, (_, i) => encoder.encode(goFields(path, `${59_999_999 - i * 79}u`)).slice());
}
