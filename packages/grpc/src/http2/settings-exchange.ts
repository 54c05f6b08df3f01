/** Announces our settings, and adapts the sender to those of the peer (RFC 9113 section 6.5). */
import type { SerialMap } from "@quorate/base";
import { ConnectionError } from "./connection-error.ts";
import { DEFAULT_WINDOW, ErrorCode, PREFACE, Setting } from "./frame.ts";
import type { Limits } from "./limits.ts";
import type { Sender } from "./sender.ts";
import { readSettings } from "./settings.ts";
import type { Stream } from "./stream.ts";

/** The largest value of a setting, which means no limit. Like grpc-go, we then omit the setting. */
const NO_LIMIT = 2 ** 32 - 1;

/** Sends the first frames of a connection. */
export function greet<C>(sender: Sender<C>, limits: Limits, isServer: boolean): void {
  if (!isServer) sender.raw(PREFACE);
  sender.settings([
    ...(isServer ? [] : [[Setting.EnablePush, 0] as const]),
    ...(limits.maxConcurrentStreams < NO_LIMIT
      ? [[Setting.MaxConcurrentStreams, limits.maxConcurrentStreams] as const]
      : []),
    [Setting.InitialWindowSize, limits.streamWindowBytes],
    [Setting.MaxHeaderListSize, limits.maxHeaderListBytes],
  ]);
  if (limits.connectionWindowBytes > DEFAULT_WINDOW)
    sender.windowUpdate(0, limits.connectionWindowBytes - DEFAULT_WINDOW);
}

/**
 * Applies the payload of the peer's SETTINGS frame, also to the open streams, and acknowledges it.
 * @throws ConnectionError if a setting is invalid, or makes a stream's window overflow.
 */
export function acceptSettings<C>(
  sender: Sender<C>,
  streams: SerialMap<Stream<C>>,
  payload: { readonly bytes: Uint8Array; readonly start: number; readonly end: number },
  isServer: boolean,
): void {
  const before = sender.peer.initialWindowSize;
  readSettings(sender.peer, payload, isServer);
  sender.encoder.setTableLimit(sender.peer.headerTableSize);
  const change = sender.peer.initialWindowSize - before;
  if (change !== 0) {
    for (const stream of streams.values()) {
      if (!sender.growStream(stream, change))
        throw new ConnectionError(ErrorCode.FlowControlError, "stream window overflow");
    }
  }
  sender.settingsAck();
}
