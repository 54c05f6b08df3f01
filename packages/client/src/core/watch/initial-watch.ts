/** A watch that first reports all current keys as put events, and then reports every later change. */
import { EventType, type WatchCreateRequest } from "@quorate/proto";
import { type ClientError, isRecoverable } from "../errors.ts";
import { growingTimeoutMs, listAll } from "../pages.ts";
import { persist, type Rpc } from "../rpc.ts";
import { operationOf } from "../task.ts";
import type { StreamControl, WatchListener } from "./watch.ts";

export function watchFromList(rpc: Rpc, request: WatchCreateRequest, listener: WatchListener): StreamControl {
  const range = { key: request.key, rangeEnd: request.rangeEnd.length === 0 ? undefined : request.rangeEnd };
  let watch: StreamControl | undefined;
  const isRetried = (error: ClientError): boolean => {
    if (isRecoverable(error)) listener.onInterrupted?.(error);
    return isRecoverable(error);
  };
  const listed = persist(rpc.host, (failures) => listAll(rpc, range, growingTimeoutMs(rpc, failures)), isRetried);
  const cancelList = operationOf(listed)((result) => {
    if (result.error !== undefined) return listener.onError(result.error);
    const { rows, ...after } = result.value;
    watch = rpc.watch({ ...request, startRevision: after.revision + 1 }, { ...listener, after });
    listener.onEvents(
      rows.map((kv) => ({ type: EventType.PUT, kv, prevKv: undefined })),
      after.revision,
    );
  });
  return {
    pause: () => watch?.pause(),
    resume: () => watch?.resume(),
    close: () => {
      cancelList();
      watch?.close();
    },
  };
}
