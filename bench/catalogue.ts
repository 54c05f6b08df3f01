/** The benchmarks. Each needs an idle machine. */
import type { Catalogue } from "@quorate/testkit";

export const BENCHMARKS: Catalogue = {
  script: "bench",
  base: import.meta.url,
  page: "bench/README.md",
  entries: {
    client: {
      does: "compares the calls per CPU second of quorate/client and etcd3",
      takes: "5 min",
      run: ["client-main.ts"],
    },
    etcd: {
      does: "puts the same loads on etcd and Quorate; --rows selects some",
      needs: "h2load, and .ci/install etcd",
      takes: "2 h 40 min",
      run: ["etcd/main.ts"],
    },
    join: {
      does: "adds a replica to quorate/replicate with 1 GB; fails on an election or 200 MB of extra memory",
      takes: "1 min",
      run: ["join-main.ts"],
    },
    library: {
      does: "runs the same service on quorate/replicate and on hashicorp/raft",
      needs: "Linux, and Go",
      takes: "2 min",
      run: ["library/main.ts"],
    },
    micro: {
      does: "measures single packages; a pattern such as raft selects some",
      takes: "90 s",
      run: ["micro-main.ts"],
    },
    profile: {
      does: "profiles the members under one load, such as put3",
      needs: "h2load",
      takes: "20 s",
      run: ["etcd/profile-main.ts"],
    },
    queue: {
      does: "compares the jobs per second with BullMQ's",
      needs: "redis-server, and a registry",
      takes: "2 min",
      run: ["queue-main.ts"],
    },
    replicas: {
      does: "measures what two distant read replicas save the voters, and what a frozen one costs",
      needs: "Linux",
      takes: "5 min",
      run: ["etcd/replicas-main.ts"],
    },
    restart: {
      does: "restarts a replica with 1 GB in SQLite; fails if its stop takes 5 s, or its start 2 s",
      takes: "1 min",
      run: ["restart-main.ts"],
    },
  },
};
