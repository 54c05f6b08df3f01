/** Says which problems are about a resource, and adds its largest user to them. largest-users.ts finds that user. */
import type { Problem, Step } from "./problem.ts";

export type Resource = "space" | "memory of clients" | "connections" | "time";

/** Returns undefined if the resource has no clear largest user, or if that is not known. */
export type DescribeUser = (resource: Resource) => string | undefined;

/** The resources, by the code of a problem or the kind of a "MemberProblem". */
const RESOURCES: ReadonlyMap<string, Resource> = new Map([
  ...["NoSpace", "NearQuota", "NoRetention", "Memory", "DiskSpace", "slow_disk"].map((key) => [key, "space"] as const),
  ["client_memory", "memory of clients"],
  ["OpenFiles", "connections"],
  ["MemberSlow", "time"],
]);
const ASK_TOP: Readonly<Record<Resource, Step>> = {
  space: { text: "See which clients write the most, and to which keys", command: ["top", "--sort=written"] },
  "memory of clients": { text: "See which client holds the most", command: ["top"] },
  connections: { text: "See which client holds the most connections", command: ["top"] },
  time: { text: "See which clients cause the load", command: ["top"] },
};

export function isAboutResource(problem: Problem): boolean {
  return resourceOf(problem) !== undefined;
}

/** A problem whose largest user is not known names the command that shows it. */
export function withLargestUsers(problems: readonly Problem[], describeUser?: DescribeUser): Problem[] {
  return problems.map((problem) => {
    const resource = resourceOf(problem);
    if (resource === undefined) return problem;
    const text = describeUser?.(resource);
    return { ...problem, largestUser: text === undefined ? ASK_TOP[resource] : { text } };
  });
}

function resourceOf({ code, kind = "" }: Problem): Resource | undefined {
  return RESOURCES.get(code === "MemberProblem" ? kind : code);
}
