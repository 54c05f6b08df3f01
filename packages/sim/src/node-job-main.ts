/** The entry point of a worker process of `npm run sim -- --seeds N`. */
import { serveJob } from "./node-sim-job.ts";
import { runPlan } from "./run/simulation.ts";

serveJob(runPlan);
