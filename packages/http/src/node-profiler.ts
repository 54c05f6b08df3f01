/** Profiles the main thread with Node's inspector, without opening a port. */
import { Session } from "node:inspector";
import { messageOf } from "@quorate/base";
import type { Profiled, Profiler } from "./profile-handlers.ts";

const MS = 1_000;
/** The average number of bytes between heap samples; Go's default. */
const HEAP_SAMPLE_BYTES = 512 * 1024;

/** Creates the profiler. Heap sampling is cheap and starts at once, because it sees only later allocations. */
export function nodeProfiler(onError: (message: string) => void): Profiler {
  const session = new Session();
  session.connect();
  let isBusy = false;
  const failed = (error: Error | null): boolean => {
    if (error !== null) onError(`profiling failed: ${messageOf(error)}`);
    return error !== null;
  };
  const stopCpu = (done: Profiled): void => {
    session.post("Profiler.stop", (error, result) => {
      isBusy = false;
      session.post("Profiler.disable");
      done(failed(error) ? undefined : JSON.stringify(result.profile));
    });
  };
  session.post("HeapProfiler.enable");
  session.post("HeapProfiler.startSampling", { samplingInterval: HEAP_SAMPLE_BYTES }, failed);
  return {
    cpu: (seconds, done) => {
      if (isBusy) return done(undefined);
      isBusy = true;
      session.post("Profiler.enable");
      session.post("Profiler.start", (error) => {
        if (!failed(error)) return void setTimeout(() => stopCpu(done), seconds * MS).unref();
        isBusy = false;
        done(undefined);
      });
    },
    heap: (done) => {
      session.post("HeapProfiler.getSamplingProfile", (error, result) => {
        done(failed(error) ? undefined : JSON.stringify(result.profile));
      });
    },
  };
}
