/**
 * Public surface of proto: etcd's messages as plain objects, and their codec. Bytes in, objects out; nothing else. This
 * package never looks up a field by name at run time.
 */
export * from "./entry-batch.ts";
export * from "./gen/auth.ts";
export * from "./gen/authpb.ts";
export * from "./gen/cluster.ts";
export * from "./gen/dashboard.ts";
export * from "./gen/electionpb.ts";
export * from "./gen/fields.ts";
export * from "./gen/header.ts";
export * from "./gen/health.ts";
export * from "./gen/kv.ts";
export * from "./gen/lease.ts";
export * from "./gen/leasepb.ts";
export * from "./gen/load.ts";
export * from "./gen/lockpb.ts";
export * from "./gen/maintenance.ts";
export * from "./gen/membershippb.ts";
export * from "./gen/mvccpb.ts";
export * from "./gen/otlp.ts";
export * from "./gen/raft-internal.ts";
export * from "./gen/raftpb.ts";
export * from "./gen/reflection.ts";
export * from "./gen/snappb.ts";
export * from "./gen/v2.ts";
export * from "./gen/walpb.ts";
export * from "./gen/warnings.ts";
export * from "./gen/watch.ts";
export { isLongTxn, ListCounter } from "./long-txn.ts";
export { kindOf, type MethodTraits, type RequestKind, traitsOf } from "./method-traits.ts";
export { REFLECTION_METHODS, reflect } from "./reflection.ts";
export { ProtoError, type ProtoErrorCode } from "./wire/errors.ts";
export type { Method } from "./wire/method.ts";
export { MAX_DEPTH, Reader, WireType } from "./wire/reader.ts";
export { encodeUtf8 } from "./wire/utf8.ts";
export { sizeId, sizeInt, sizeNumber, sizeString, Writer } from "./wire/writer.ts";
