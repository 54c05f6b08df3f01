/** The long suites. Each has a folder here, except those that run test files of the packages. */
import type { Catalogue } from "@quorate/testkit";

const TESTS = "../tools/runner/main.ts";

export const SUITES: Catalogue = {
  script: "suite",
  base: import.meta.url,
  page: "docs/internals/testing.md",
  entries: {
    artifacts: {
      does: "builds and uses the archive and the images, also as kubeadm's pod",
      needs: "a registry, root for the images, and .ci/install conda etcd images",
      takes: "10 min",
      run: ["artifacts/main.ts"],
    },
    clients: {
      does: "compares Quorate with etcd 3.5 through etcdctl, other clients and applications",
      needs: ".ci/install conda etcd; Go and Python 3, except with --quick",
      takes: "7 min, and 4 min for its first downloads",
      run: ["clients/main.ts"],
    },
    contrib: {
      does: "runs the Helm chart, the Kubernetes and Compose files, and the alerts",
      needs: "user namespaces, and .ci/install system conda releases",
      takes: "6 min",
      run: [TESTS, "suites/contrib/"],
    },
    damage: {
      does: "starts members on 1,000 damaged data directories; none may serve wrong data",
      takes: "10 min",
      run: ["damage/main.ts"],
    },
    fuzz: {
      does: "tries 100,000 mutated inputs on each parser",
      takes: "2 min",
      run: [TESTS, "fuzz.test", "--fuzz=100000"],
    },
    h2spec: {
      does: "tests the HTTP/2 server with h2spec in strict mode",
      needs: ".ci/install h2spec",
      takes: "2 s",
      run: [TESTS, "node-h2spec"],
    },
    install: {
      does: "installs the last commit with each Node and npm, and tries other runtimes and bundlers",
      needs: "a registry, and .ci/install system musl",
      takes: "25 min",
      run: ["install/main.ts"],
    },
    leaks: {
      does: "leaks each kind of stream, watch and connection for five minutes; a small member must go on serving others",
      needs: "Linux",
      takes: "60 min",
      run: ["leaks/main.ts"],
    },
    machines: {
      does: "follows the production guides on virtual machines; the parts are systemd, docker and kubernetes",
      needs: "an idle machine with x64, root, a registry, and .ci/install node releases etcd machines",
      takes: "100 min",
      run: ["machines/main.ts"],
    },
    manual: {
      does: "runs the commands and programs of the manual",
      needs: ".ci/install system conda etcd",
      takes: "6 min",
      run: [TESTS, "suites/manual/"],
    },
    mixed: {
      does: "migrates clusters of etcd 3.5, 3.6 and 3.7 to Quorate and back, 20 times each",
      needs: ".ci/install etcd",
      takes: "30 min",
      run: ["mixed/main.ts"],
    },
    mutants: {
      does: "injects known bugs, one at a time; the simulator must find each",
      takes: "20 min",
      run: ["mutants/main.ts"],
    },
    newcomer: {
      does: "types the commands of the README and Getting started in this checkout",
      takes: "1 min",
      run: ["manual/newcomer-main.ts"],
    },
    overload: {
      does: "overloads three members; fails above two automatic leadership transfers",
      takes: "10 min",
      run: ["overload/main.ts"],
    },
    power: {
      does: "cuts the power of members, backups and restores 300 times; nothing that was acknowledged may be lost",
      needs: "root, loop devices, and .ci/install system",
      takes: "20 min",
      run: ["power/main.ts"],
    },
    raft: {
      does: "compares the raft library with etcd's at every step of 5,000 random scripts",
      needs: "Go",
      takes: "3 min",
      run: ["raft/main.ts"],
    },
    repair: {
      does: "damages one of three members under writes until it has repaired itself 50 times",
      takes: "4 min",
      run: ["repair/main.ts"],
    },
    restores: {
      does: "restores 100 random revisions from each of three backups that were taken through leader kills",
      needs: ".ci/install conda etcd",
      takes: "7 min",
      run: ["restores/main.ts"],
    },
    robustness: {
      does: "has etcd's robustness checker validate 50 clusters under faults",
      needs: "an idle machine with amd64, .ci/install etcd robustness, and root for the power cuts",
      takes: "15 min",
      run: ["robustness/main.ts"],
    },
    schedules: {
      does: "runs 5,000 random schedules of quorate/replicate",
      takes: "10 min",
      run: [TESTS, "random-schedules", "--fuzz=5000"],
    },
    services: {
      does: "uses the installed client as services do, through leader kills and a full restart",
      needs: "a registry",
      takes: "11 min",
      run: ["services/main.ts"],
    },
    upstream: {
      does: "runs etcd's own end-to-end suite against Quorate",
      needs: "apt-get, Debian's keyring, a Debian mirror (apt's or DEBIAN_MIRROR), and 3 GB of disk space",
      takes: "15 min",
      run: ["upstream/main.ts"],
    },
  },
};
