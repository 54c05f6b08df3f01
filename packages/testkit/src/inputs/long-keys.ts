/** Finds the maps that slow down with long keys, without measuring time. See `KeyMap` of base. */

const MAX_HASHED_LENGTH = 16_383;

/** Runs `body` with a long key, and fails if a Map or a Set gets a string that V8 hashes by its length alone. */
export async function checkLongKey(body: (key: string) => unknown): Promise<void> {
  const { set } = Map.prototype;
  const { add } = Set.prototype;
  const places: string[] = [];
  const check = <T>(key: T): T => {
    if (typeof key === "string" && key.length > MAX_HASHED_LENGTH) places.push(new Error().stack!.split("\n")[3]!);
    return key;
  };
  Map.prototype.set = function (key, value) {
    return set.call(this, check(key), value);
  };
  Set.prototype.add = function (key) {
    return add.call(this, check(key));
  };
  try {
    await body("k".repeat(MAX_HASHED_LENGTH + 1));
  } finally {
    Map.prototype.set = set;
    Set.prototype.add = add;
  }
  if (places.length > 0) throw new Error(`a long key is in a hash table:\n${[...new Set(places)].join("\n")}`);
}
