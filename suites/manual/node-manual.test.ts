/** Runs the commands of the manual. The recovery guide takes long, so it has a test file of its own. */
import { describe } from "node:test";
import { testPages } from "./testing/page-tests.ts";

describe("suites/manual", () => testPages((page) => page !== "docs/guides/recover.md"));
