/** Metrics of the memory guard and of automatic defragmentation. etcd has neither. */
import { MEMORY_KINDS, MEMORY_LEVELS } from "@quorate/control";
import type { Exposition } from "./exposition.ts";
import type { ControlFigures } from "./sources.ts";

export function writeControlFamilies(
  out: Exposition,
  { memory, indexBytes, raftLogBytes, level, isRefusing, autoDefrags }: ControlFigures,
): void {
  out.family("quorate_memory_used_bytes", "gauge", "Memory in use, including garbage and the reserve for deletions.");
  for (const kind of MEMORY_KINDS) out.sample(memory[kind].usedBytes, ["kind", kind]);
  out.family("quorate_memory_limit_bytes", "gauge", "The limit of the JavaScript heap and of the process.");
  for (const kind of MEMORY_KINDS) out.sample(memory[kind].limitBytes, ["kind", kind]);
  out.gauge("quorate_memory_index_bytes", "Memory allocated for the key index.", indexBytes);
  out.gauge("quorate_memory_raft_log_bytes", "Size of the raft log in memory.", raftLogBytes);
  out.gauge("quorate_memory_level", "This member's memory: 0 ok, 1 high, 2 exhausted.", MEMORY_LEVELS.indexOf(level));
  out.gauge("quorate_memory_refusing_writes", "1 while this member or another voter lacks memory.", Number(isRefusing));
  out.family("quorate_auto_defrag_total", "counter", "Automatic defragmentations by result.");
  out.sample(autoDefrags.succeeded, ["result", "success"]).sample(autoDefrags.failed, ["result", "failure"]);
}
