/** What the generated list of metrics needs. */
export { renderMetrics } from "../observe/metrics/render.ts";
export { busyMetrics, EVERY_SOURCE, FIGURES } from "./sample-metrics.ts";
