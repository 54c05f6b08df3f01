/** What a load generator needs to write its own frames. */
export {
  DEFAULT_WINDOW,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW,
  PREFACE,
  writeFrameHeader,
} from "../http2/frame.ts";
export { FrameReader } from "../http2/frame-reader.ts";
export { goBlocks } from "./go-headers.ts";
