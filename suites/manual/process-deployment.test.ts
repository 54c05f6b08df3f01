/** Runs the pages on deploying a cluster, securing it, changing its members and backing it up. */
import { describe } from "node:test";
import { testPages } from "./testing/page-tests.ts";

describe("suites/manual/deployment", () => testPages("deployment"));
