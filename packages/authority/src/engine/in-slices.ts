/** Far below the record store's queue limit, so that several readers of a large fleet leave room for a commit. */
const AT_ONCE = 250;

/** `Promise.all` over every target of a fleet, in batches. */
export async function inSlices<T>(targets: readonly string[], read: (target: string) => Promise<T>): Promise<T[]> {
  const all: T[] = [];
  for (let from = 0; from < targets.length; from += AT_ONCE) {
    all.push(...(await Promise.all(targets.slice(from, from + AT_ONCE).map((target) => read(target)))));
  }
  return all;
}
