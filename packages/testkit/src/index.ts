/** Public surface of testkit: what tests share. Never imported by anything but tests and development tools. */

export { checkLongKey } from "./inputs/long-keys.ts";
export { repeated } from "./inputs/mutations.ts";
export { checkChunking } from "./inputs/node-chunking.ts";
export { fuzz } from "./inputs/node-fuzz.ts";
export {
  type Certificate,
  type CertificateAuthority,
  createCertificateAuthority,
  createWeakAuthority,
} from "./network/node-certificates.ts";
export { DnsServer } from "./network/node-dns-server.ts";
export { canListen, freePort, freePortRange } from "./network/node-free-port.ts";
export { type Reply, request, waitUntil } from "./network/node-http-probe.ts";
export { listenOnLoopback } from "./network/node-listen.ts";
export {
  type FakePeer,
  type MemberOptions,
  openPost,
  openStream,
  PeerLab,
  PeerMember,
  peerHeaders,
  type RawStream,
  responseStatus,
} from "./network/node-peer-lab.ts";
export { type S3Server, skipWithoutS3, startS3 } from "./network/node-s3-server.ts";
export { SlowLink } from "./network/node-slow-link.ts";
export { WatchedAnswers } from "./network/watched-answers.ts";
export { type Catalogue, runFromCatalogue } from "./node-catalogue.ts";
export { type CodeBlock, codeBlocksOf, examplesRunBy, manualBlocks } from "./node-manual.ts";
export { rounds } from "./node-rounds.ts";
export { removeFolder, tempFolder } from "./node-temp-folder.ts";
export { collectWarnings, promiseState, until, warningOf } from "./node-wait.ts";
export { findChromium, NO_CHROMIUM } from "./programs/node-chromium.ts";
export {
  type Command,
  type CommandResult,
  commandOutput,
  findOnPath,
  runCommand,
  startCommand,
} from "./programs/node-command.ts";
export { cpuSeconds } from "./programs/node-cpu-time.ts";
export {
  ETCD_RELEASES,
  etcdBinary,
  etcdRelease,
  etcdVersion,
  findEtcdProgram,
  skipWithoutEtcd,
} from "./programs/node-etcd-lines.ts";
export { hideExtraCas } from "./programs/node-extra-cas.ts";
export { skipWithoutLinux } from "./programs/node-linux.ts";
export {
  environment,
  npm,
  ownToolchain,
  type Packed,
  packBuilt,
  QUIETLY,
  type Toolchain,
} from "./programs/node-npm.ts";
export { MEMBER_MAIN, ProcessCluster } from "./programs/node-process-cluster.ts";
export { findInstalled, findProgram, notInstalled, PROGRAMS_FOLDER } from "./programs/node-programs.ts";
export { type Exit, endWithTest, type Spawned, spawnLogged, spawnNode } from "./programs/node-spawn.ts";
export { WriteLoad, type Writer } from "./programs/node-write-load.ts";
export { forwardConfChange } from "./raft/forward-conf-change.ts";
export { changeV2, DEFAULT_RAFT_CONFIG, raftError, snapshotAt } from "./raft/raft-fixtures.ts";
export { RaftNetwork } from "./raft/raft-network.ts";
export {
  describeMessages,
  electedLeader,
  newCandidate,
  type PeerOptions,
  RaftPeer,
  raftConfig,
} from "./raft/raft-peer.ts";
export { RawMember, type RawMemberInit, storageWith } from "./raft/raw-member.ts";
export { TurnHost } from "./raft/turn-host.ts";
export { RaftCluster } from "./schedules/raft-cluster.ts";
export { termIn as raftTermIn } from "./schedules/raft-cluster-disk.ts";
export { Member as RaftMember } from "./schedules/raft-cluster-member.ts";
export { drawOptions, type ScheduleOptions } from "./schedules/raft-cluster-options.ts";
export { Oracle as RaftOracle } from "./schedules/raft-cluster-oracle.ts";
export { drawSeed, rerun, withSeed, withSeedAsync } from "./seed.ts";
export { rowsOf } from "./storage/backend-rows.ts";
export { type SampleBucket, sampleBuckets, samplePairs, sizesOf, textBytes } from "./storage/bbolt-samples.ts";
export { type DiskOperation, MemoryDisk, PowerLoss } from "./storage/memory-disk.ts";
export { type PowerLossOptions, SECTOR_BYTES } from "./storage/memory-file.ts";
export { fixturePath, readFixture, releasedProgram, releasedVersions, unpackReleased } from "./storage/node-samples.ts";
export { entryIds, sampleEntries, sampleEntry, sampleSnapshot, sampleState } from "./storage/storage-samples.ts";
export { parseDataDriven, rewriteDataDriven, runDataDriven } from "./transcripts/datadriven.ts";
export { Interaction } from "./transcripts/interaction.ts";
export { handleInteraction } from "./transcripts/interaction-commands.ts";
export { replayCorpus } from "./transcripts/node-corpus.ts";
