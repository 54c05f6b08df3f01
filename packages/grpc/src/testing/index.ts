/** What a load generator needs to write its own frames, and to read the responses. */
export { HpackDecoder } from "../hpack/decoder.ts";
export {
  DEFAULT_MAX_FRAME,
  DEFAULT_WINDOW,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW,
  PREFACE,
  Setting,
  writeFrameHeader,
} from "../http2/frame.ts";
export { FrameReader } from "../http2/frame-reader.ts";
export { goBlocks } from "./go-headers.ts";
