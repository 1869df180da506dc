/** A cache of the `limit` most recently used values. `make` computes the value for a key that is not cached. */
export function lastUsed<T>(limit: number): (key: string, make: () => T) => T {
  const kept = new Map<string, T>();
  return (key, make) => {
    const value = kept.get(key) ?? make();
    kept.delete(key);
    kept.set(key, value);
    if (kept.size > limit) kept.delete(kept.keys().next().value ?? '');
    return value;
  };
}
