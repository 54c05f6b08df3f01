/** The cost of a value on standard input follows the bytes, however they are split. */
import { it } from "node:test";
import { checkChunking } from "@quorate/testkit";
import { readValue } from "./write.ts";

it("cli/ctl/data/node-chunking", () =>
  checkChunking("cli/src/ctl/data/node-chunking", (splitter, payload) =>
    readValue({ input: () => splitter.stream(payload) }),
  ));
