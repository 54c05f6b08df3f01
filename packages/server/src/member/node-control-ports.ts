/**
 * Builds the options and I/O interfaces of the `control` package from the flags and the real disks, peers and clocks.
 */
import { randomInt } from "node:crypto";
import { resolve } from "node:path";
import { messageOf } from "@quorate/base";
import { type ControlOptions, type ControlPorts, DEFAULT_DEFRAG_OPTIONS } from "@quorate/control";
import { nodeTimers } from "@quorate/http";
import { freeBytes, LOW_DISK_BYTES } from "@quorate/storage";
import { discardDamaged } from "../data-dir/node-damaged-backend.ts";
import { newHistoryId } from "../data-dir/node-history-file.ts";
import { timed } from "../observe/metrics/observers.ts";
import { askVersion } from "../peers/node-ask-members.ts";
import type { OpenedData } from "../start/node-open-data.ts";
import type { NodeMemberDeps as Deps, MemberParts, NodeMemberOptions as Options } from "./node-member-parts.ts";

const VERSION_TIMEOUT_MS = 3_000;

export function controlOptionsOf(options: Options, opened: OpenedData, deps: Deps): ControlOptions {
  const { config, member, version, limits } = options;
  const compactionIntervalMs = config.featureGates.CompactHashCheck ? config.compactHashCheckTimeMs : 0;
  return {
    ...{ ...member, version, limits, clusterId: opened.clusterId, history: opened.history },
    foundsAlone: opened.isNew && deps.knownMembers.length === 1,
    advancesTicks: config.initialElectionTickAdvance,
    guardsMemory: config.memoryLimitBytes >= 0,
    autoDefrag: config.autoDefrag ? DEFAULT_DEFRAG_OPTIONS : undefined,
    retentionQuotaBytes: config.autoCompaction.mode === "off" ? limits.quotaBytes : undefined,
    leadership: { transfers: config.autoLeaderTransfer, priority: config.leaderPriority },
    noSpace: { disarms: config.autoDisarmNospace },
    corruption: { intervalMs: config.corruptCheckTimeMs, compactionIntervalMs },
    repair: config.autoRepair,
  };
}

export function controlPortsOf(options: Options, opened: OpenedData, deps: Deps, parts: MemberParts): ControlPorts {
  const { dir, signedTokens, member } = options;
  const { logger, peerClient, knownMembers, suspendClients, resumeClients } = deps;
  const { links, memory, historyFile } = parts;
  return {
    ...{ ...deps, signedTokens, memory, timers: nodeTimers, get: peerClient.get },
    random: { below: (bound) => randomInt(bound) },
    whenConnected: (done) => void Promise.race(knownMembers.map(({ id }) => links.transport.whenActive(id))).then(done),
    linkTo: (id) => links.transport.stats(id),
    lastForwardedMs: () => links.lastForwardedMs,
    backend: backendPortOf(parts, deps),
    disk: {
      ...{ dirs: [dir.root, dir.wal], lowBytes: LOW_DISK_BYTES, suspendClients, resumeClients },
      freeBytes: (path, done, failed) => void freeBytes(path).then(done, failed),
      requestVersion: (peer, done) => void askVersion(peerClient, peer, VERSION_TIMEOUT_MS).then(done),
      onState: (space) => {
        if (space === "enough") return;
        discardDamaged(dir).catch((error) => logger.warn(`freeing space failed: ${messageOf(error)}`));
      },
    },
    history: {
      ...{ name: member.name, dataDir: resolve(dir.root), firstMembers: knownMembers, log: opened.start.log },
      save: historyFile.save,
      newId: newHistoryId,
      date: () => new Date().toISOString(),
      onRefused: deps.onOtherHistory,
    },
  };
}

function backendPortOf({ host, backends }: MemberParts, { metrics: { disk } }: Deps): ControlPorts["backend"] {
  return {
    size: () => backends.maintenance.backend.stats,
    isDefragmenting: () => disk.defragInflight > 0,
    defragment: (done, failed) => {
      disk.defragInflight++;
      timed(disk.backendDefragSeconds, () => backends.maintenance.defragment())
        .finally(() => disk.defragInflight--)
        .then(done, (error: unknown) => {
          failed(error);
          host.noteFailure(error);
        });
    },
  };
}
