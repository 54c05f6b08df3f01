/**
 * All mutants. To add one, put a patch in the file of its subject, and check that `npm run suite -- mutants` finds it.
 */

import { BACKEND_MUTANTS } from "./catalogue/backend.ts";
import { CLIENT_MUTANTS } from "./catalogue/client.ts";
import { CONSENSUS_MUTANTS } from "./catalogue/consensus.ts";
import { CORRUPTION_AND_FULL_DISK_MUTANTS } from "./catalogue/corruption-and-full-disk.ts";
import { DIAGNOSIS_MUTANTS } from "./catalogue/diagnosis.ts";
import { DISK_MUTANTS } from "./catalogue/disk.ts";
import { HOST_MUTANTS } from "./catalogue/host.ts";
import { KEYSPACE_MUTANTS } from "./catalogue/keyspace.ts";
import { LEADERSHIP_MUTANTS } from "./catalogue/leadership.ts";
import { LEASE_MUTANTS } from "./catalogue/leases.ts";
import { LIMIT_MUTANTS } from "./catalogue/limits.ts";
import { MEMBERSHIP_MUTANTS } from "./catalogue/membership.ts";
import { READ_MUTANTS } from "./catalogue/reads.ts";
import { REPLICA_MUTANTS } from "./catalogue/replicas.ts";
import { REPLICATE_MUTANTS } from "./catalogue/replicate.ts";
import { RESTORE_FROM_MUTANTS } from "./catalogue/restore-from.ts";
import { SERVICE_MUTANTS } from "./catalogue/services.ts";
import { SERVING_MUTANTS } from "./catalogue/serving.ts";
import { SLOW_LINK_MUTANTS } from "./catalogue/slow-links.ts";
import { START_MUTANTS } from "./catalogue/start.ts";
import { WATCH_MUTANTS } from "./catalogue/watches.ts";
import type { Mutant } from "./mutant.ts";

export const MUTANTS: readonly Mutant[] = [
  ...DISK_MUTANTS,
  ...HOST_MUTANTS,
  ...CORRUPTION_AND_FULL_DISK_MUTANTS,
  ...LEADERSHIP_MUTANTS,
  ...SERVING_MUTANTS,
  ...DIAGNOSIS_MUTANTS,
  ...BACKEND_MUTANTS,
  ...KEYSPACE_MUTANTS,
  ...READ_MUTANTS,
  ...LEASE_MUTANTS,
  ...WATCH_MUTANTS,
  ...SERVICE_MUTANTS,
  ...LIMIT_MUTANTS,
  ...REPLICA_MUTANTS,
  ...SLOW_LINK_MUTANTS,
  ...CLIENT_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...START_MUTANTS,
  ...RESTORE_FROM_MUTANTS,
  ...CONSENSUS_MUTANTS,
  ...REPLICATE_MUTANTS,
];

export function findMutant(name: string): Mutant | undefined {
  return MUTANTS.find((mutant) => mutant.name === name);
}
