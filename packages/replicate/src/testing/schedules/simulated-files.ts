/**
 * A `FileSystem` on testkit's disk. The WAL, the storage thread's order of work and the file sinks are the shipped
 * code. Every operation takes time, and the process can crash before any of them.
 */
import { concatBytes, hasCode } from "@quorate/base";
import {
  type DurableStorage,
  LogRequests,
  LogWork,
  MemberStorage,
  openFileSinkOn,
  readMemberStorage,
  type SinkFiles,
  type StorageRequest,
} from "@quorate/storage";
import type { MemoryDisk } from "@quorate/testkit";
import type { FileSystem } from "../../storage/file-system.ts";
import type { EventLoop } from "./clock.ts";
import type { Context } from "./context.ts";

/** The message of the errors that a schedule injects. */
export const INJECTED = "an injected failure";

export type Drive = {
  readonly disk: MemoryDisk;
  readonly loop: EventLoop;
  readonly delayMs: () => number;
  /** Called when the disk has reached the operation that `armPowerLoss` chose. */
  readonly onCrash: () => void;
};

export function simulatedFiles(context: Context, drive: Drive): FileSystem {
  const { disk } = drive;
  const { limits, log } = context.plan;
  const lock = async () => ({ release: async () => undefined });
  let sinks = 0;
  return {
    limits,
    nextTurn: drive.loop.nextTurn,
    lock: (folder) =>
      perform(drive, () => {
        disk.makeDir(folder);
        disk.syncDir("/");
      }).then(lock),
    lockForReading: lock,
    openLog: (options) => perform(drive, () => storageThread(drive, new MemberStorage(disk, { ...options, ...log }))),
    readLog: (options) => perform(drive, () => readMemberStorage(disk, { ...options, metadata: new Uint8Array(0) })),
    list: (dir) => perform(drive, () => (disk.exists(dir) ? disk.list(dir) : [])),
    open: async (path) => {
      const file = await perform(drive, () => disk.open(path, "read"));
      const read = (bytes: Uint8Array, at: number) => (file.read(bytes, at) === bytes.length ? bytes : undefined);
      return {
        read: (position, length) => perform(drive, () => read(new Uint8Array(length), position)),
        size: () => perform(drive, () => file.size()),
        close: () => perform(drive, () => file.close()),
      };
    },
    create: (dir, name) => {
      const fails = name.endsWith(".state") && context.goesWrong(context.plan.breakRate);
      return openFileSinkOn(sinkFiles(drive, ++sinks, fails), dir, name);
    },
    remove: (path) => remove(drive, path),
    // A disk without a limit responds at once, which spares most schedules these events.
    freeBytes: async () => (context.plan.scarcity.disks ? perform(drive, () => disk.freeBytes) : disk.freeBytes),
    syncDir: (dir) => perform(drive, () => disk.syncDir(dir)),
  };
}

/** Runs an operation after the disk's delay. If the process crashes, the promise never settles. */
function perform<T>({ disk, loop, delayMs, onCrash }: Drive, operation: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    loop.after(delayMs(), () => {
      try {
        resolve(operation());
      } catch (error) {
        if (disk.isAlive) reject(error);
        else onCrash();
      }
    });
  });
}

function remove(drive: Drive, path: string): Promise<void> {
  return perform(drive, () => (drive.disk.exists(path) ? drive.disk.remove(path) : undefined));
}

function sinkFiles(drive: Drive, number: number, fails: boolean): SinkFiles {
  const { disk } = drive;
  // A sink's names depend on the real process and system, which must not change the course of a seed.
  const own = (path: string): string => path.replaceAll("\\", "/").replace(/tmp\d+-\d+/, `tmp${number}`);
  return {
    create: async (path) => {
      const file = await perform(drive, () => disk.open(own(path), "create"));
      const write = (bytes: Uint8Array, position: number) => {
        if (fails) throw new Error(INJECTED);
        // Node's own code for a full disk, which the sink translates.
        try {
          file.write(bytes, position);
        } catch (error) {
          throw hasCode(error, "NoSpace") ? Object.assign(new Error("no space left"), { code: "ENOSPC" }) : error;
        }
        return { bytesWritten: bytes.length };
      };
      return {
        writev: (chunks, position) => perform(drive, () => write(concatBytes(chunks), position)),
        utimes: async () => undefined,
        datasync: () => perform(drive, () => file.datasync()),
        sync: () => perform(drive, () => file.sync()),
        close: async () => file.close(),
      };
    },
    rename: (from, to) => perform(drive, () => disk.rename(own(from), own(to))),
    syncDir: (dir) => perform(drive, () => disk.syncDir(dir)),
    remove: (path) => remove(drive, own(path)),
  };
}

function storageThread(drive: Drive, storage: MemberStorage): DurableStorage {
  const posted: StorageRequest[] = [];
  const work = new LogWork(storage, drive.loop.now, (reply) => requests.take(reply));
  const next = () => work.next(() => posted.splice(0));
  let isWorking = false;
  const serve = async (): Promise<void> => {
    isWorking = true;
    for (let step = next(); step !== undefined; step = next()) {
      await perform({ ...drive, delayMs: () => 0 }, step.write);
      if (step.sync !== undefined) await perform(drive, step.sync);
      step.done();
    }
    isWorking = false;
  };
  const requests: LogRequests = new LogRequests({
    post: (request) => {
      posted.push(request);
      if (!isWorking) serve().catch((error: unknown) => requests.fail(error));
    },
    timers: drive.loop,
    onFull: () => requests.fail(new Error("too many storage requests are waiting")),
  });
  return { ...requests.promised(), restored: storage.restored, stats: () => storage.stats };
}
