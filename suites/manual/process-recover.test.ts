/**
 * Runs docs/guides/recover.md. Each driver causes the outage of one section, waits for the symptom that the page's
 * table quotes, runs that section's blocks, and checks that the cluster serves its data again.
 */
import { describe } from "node:test";
import { testPages } from "./testing/page-tests.ts";

describe("suites/manual/recover", () => testPages("recovery"));
