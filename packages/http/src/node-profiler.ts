/** Profiles of this process's main thread by Node's own inspector, which opens no port for it. */
import { Session } from "node:inspector";
import { messageOf } from "@quorate/base";
import type { Profiled, Profiler } from "./profile-handlers.ts";

const MS = 1_000;
/** Octets from one sample of the heap to the next, on average; Go's default. */
const HEAP_SAMPLE_BYTES = 512 * 1024;

/** Samples of the heap are taken from now on: they cost little, and nobody could tell later who allocated what is there. */
export function nodeProfiler(onError: (message: string) => void): Profiler {
  const session = new Session();
  session.connect();
  let isBusy = false;
  const failed = (error: Error | null): boolean => {
    if (error !== null) onError(`no profile could be made: ${messageOf(error)}`);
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
