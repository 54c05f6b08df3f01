/**
 * Says how each group and row is measured, beyond the rules for all rows in bench/README.md. `--list` prints these
 * texts with their line breaks. The sizes in them are the defaults, followed by the flag that changes them.
 */
import { GROUPS, type Group, type Row, type RowName, withSize } from "./rows.ts";
import type { Scale } from "./scale.ts";

const NAME_COLUMNS = 16;

/** What the rows of a group have in common, by the group's name. */
export const GROUP_METHODS: Readonly<Record<string, string>> = {
  everyday: `
    Members with default flags hold 5,000 objects of 4 KiB of random hexadecimal digits, which are updated
    and watched as in kube. A warm-up of 30 s is followed by 60 s of load (--load-seconds) and 40 quiet
    seconds (--quiet-seconds). The load is 150 transactions and 25 linearizable gets a second, to all
    members in turn. Every 30 s a compaction keeps 500 revisions, and a shorter load still has two. The
    quiet period has one transaction every 3 s. Each request is sent at a random point of its interval,
    whether or not earlier ones have returned, and both systems get the same schedule. The watcher and the
    compactions use the leader. CPU and memory are those of all three members.`,
  "everyday-slow": `
    As in everyday, but every fsync and fdatasync of a member first waits 2 ms, as on a cloud disk. A
    seccomp filter hands these calls to a separate process, so the delay applies to Go and Node.js alike.
    That process's CPU and memory are not counted.`,
  deployed: `
    One cluster serves all rounds. Clients and peers present ECDSA certificates, and each member gets a
    health probe and a metrics scrape every 10 s on a port without TLS. Connections go to all members in
    turn, and requests are scheduled as in everyday. Each load runs for 5 s, and is then measured for 25 s
    (--deployed-seconds, a multiple of 5). CPU is that of all three members, as a percentage of one core.
    Beside the watchers and the lists, a small client makes 5 puts and 30 linearizable gets a second. A load
    fails if a lease, an event or a key is missing.`,
  compaction: `
    One cluster of three members with default flags serves all rounds. It is filled with 1 GB (--gb) in
    values of 3,900 bytes, and compacted. Each round overwrites 1,000 keys all over the store, starts to
    create 100 keys a second, and compacts 2 s later. The compaction is physical, and is timed until the
    leader responds.`,
  store: `
    The store has 2M keys (--keys) with values of 100 bytes. It is filled in transactions of 100 puts, 16 at
    a time. A start is timed until a linearizable get returns a stored key, with a warm page cache. The keys
    are counted after each start.`,
  cluster: "The loads of single puts and gets come from h2load.",
  timeouts: `
    The loads of put3 and get3 come from our generator, with another grpc-timeout in each call. That header
    is indexed in the HPACK table, as grpc-go does.`,
  steady: `
    Three members get the transactions of kube on 100,000 objects (--objects) of 2 to 20 KB. There are three
    watchers with prev_kv, a list of about 1,000 objects in pages of 500 each second, and a compaction each
    minute. The rows at 500 updates/s are measured once, over two minutes, so that both systems store the
    same revisions. Latency counts from the time when a request was due.`,
  many: `
    Measured once, against Quorate with a tenth of the data. One member gets 20M keys (--keys) with values
    of 100 bytes, written once as in store, and then restarts after SIGTERM. Memory per key is the growth
    over an empty member. A preloaded module samples the event loop every 2 ms.`,
  big: `
    As in many, with 30 GB (--gb) in values of 16 KB, 13 in a transaction. The size is reduced, with a note,
    to two thirds of the free disk space.`,
  endurance: `
    Measured once. Three members hold 8 GB (--gb) in values of 16 KB, which needs about 36 GB of disk. For
    20 minutes (--minutes), 150 puts a second overwrite random keys through all members, with a physical
    compaction each minute. Nothing is retried: the run fails if a call fails or the raft term changes.`,
  "small-calls": `
    One cluster of three members serves all rounds, with no warm-up besides its fill. A figure is the mean
    of up to 200 calls, made one at a time after as many unmeasured calls.
    bench/etcd/workloads/call-loads.ts has the counts and the keys.`,
  "large-calls": "The method is that of small-calls.",
  fair: `
    One client alternates a put and a linearizable get of a small key, for 8 s. Another lists 10,000 values
    of 5 KB in a loop, or runs the load of put3. Both use the leader of three members. No limits are set.`,
  rest: `
    The members are new and empty, with default flags and no warm-up. The clock starts when all are healthy,
    so the start itself is not counted. A figure is the CPU time of all three, and 10 ms/s is 1% of one
    core. It is read from the scheduler once a second, so a thread that exits loses at most its last second.
    Each period lasts 60 s (--rest-seconds), and the second begins after 300 s (--settle-seconds) on the
    same members. A turn fails if there was an election.`,
};

/** What neither a row's description nor the method of its group says. */
const ROW_METHODS: Partial<Record<RowName, string>> = {
  "load-cpu": "utime + stime in the period",
  "load-disk": "sectors written to the block device of TMPDIR, including its journal and all other processes",
  "load-anon": "RssAnon, as the mean of one sample a second",
  "load-p99": "from sending a transaction to its response",
  "lease-cpu": "a key for each lease, on 200 connections; like etcd's Go client, a connection sends twice a second",
  "lease-p99": "the latency of a connection's five renewals together",
  "resume-cpu": `
    every 5 s, each connection resumes a watch from before 5,000 puts of 1 KiB; ten receive all events, and
    the others a fiftieth`,
  "resume-time": "the median time until the last watcher has caught up",
  "list-time": "the median; each kind of list is sent every 5 s, and a count every second",
  "recompact-p99": "the writes that are sent during the compaction",
  "recompact-scale": `
    divided by Quorate's time with a tenth of the data; near 1 if a compaction costs only what it removes`,
  anon: "read a second after the round of restart has overwritten a twentieth of the keys",
  restart: "one filled data directory serves all rounds; each round starts the member on it, and stops it again",
  crash: "right after the fill; only Quorate is measured",
  compact: "after the fill, to the current revision",
  dbsize: "read before automatic defragmentation can shrink the file",
  put3: "100 connections with 10 streams each",
  kube: `
    our generator sends a transaction that compares mod_revision and puts, or else gets the key; 10
    connections, 10,000 objects at random, and one watcher with prev_kv; the clock stops at the last event;
    the run fails if a compare fails, or an event is missing, out of order or without prev_kv`,
  put10k: "one on each connection",
  get3: `
    the connections and key of put3, right after its puts, so the gets compete with the background work that
    those leave`,
  join: `
    one cluster, with --snapshot-count 1000 and 7,000 more puts, so that a new member needs a snapshot; each
    round adds and removes a member, with --strict-reconfig-check=false; timed from its start until it
    responds with the leader's revision; --keys sets the size`,
  "steady-rate": `
    one cluster; each round writes until there have been 30,000 updates since the last compaction, starts a
    compaction, and measures 15 s; an etcd member can still be busy in Quorate's turn, which lowers
    Quorate's figure`,
  "restore-small": "the whole command, which is etcdutl for etcd",
  "rest-first": `
    V8 is still compiling the code that handles heartbeats; selected alone, it does not wait for the second
    period`,
  cold3: "from their 2nd to their 5th second",
  first: "the load of lat3",
  idle: "VmRSS as soon as all members are healthy",
  failover: "SIGKILL; a follower gets a put every 10 ms",
  silent: "like failover, with SIGSTOP: the leader's connections stay open",
  sget3: "the load of get3",
  p99: `
    the peak of etcd 3.7; 100,000 keys, 100 connections; from when a put was due; a rejected one counts as
    10 s`,
  put1m: "one on each connection",
  far: `
    a relay adds that round trip between the peers; the client is beside the leader; an election timeout of
    1.5 s`,
  uput: "the load of put3, with a token",
  loop: "the leader, sampled every 2 ms; once",
  watch: "10 streams, 1,000 puts, 16 at a time; first put to last event, after an unmeasured pass",
  range: "linearizable pages, on each of 10 connections",
  rss100k: "VmRSS with mapped pages, a second later; no warm-up; once",
  keys3: "100 x 10, after the first 100,000",
  start: "like restart; each key is written once, with 256 bytes; --keys sets the size",
};

/** The text of `--list`: each group and each row, followed by its method. */
export function listRows(scale: Scale): string {
  const rowLines = ({ name, work }: Row): string[] => [
    `  ${name.padEnd(NAME_COLUMNS)} ${work}`,
    ...indented(ROW_METHODS[name], NAME_COLUMNS + 5),
  ];
  const groupLines = ({ name, title, rows }: Group): string[] => [
    `${name}: ${title}`,
    ...indented(GROUP_METHODS[name], 2),
    "",
    ...rows.flatMap((row) => rowLines(withSize(row, scale))),
  ];
  return GROUPS.map((group) => groupLines(group).join("\n")).join("\n\n");
}

function indented(text: string | undefined, columns: number): string[] {
  const lines = text?.trim().split("\n") ?? [];
  return lines.map((line) => " ".repeat(columns) + line.trim());
}
