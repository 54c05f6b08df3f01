/** Like `Promise.all`, but rejects only after all have ended, so that no work outlives the caller's cleanup. */
export async function allEnded<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
