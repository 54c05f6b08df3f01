/** Runs the commands of the manual, except for the pages on deployment and recovery. */
import { describe } from "node:test";
import { testPages } from "./testing/page-tests.ts";

describe("suites/manual", () => testPages("others"));
