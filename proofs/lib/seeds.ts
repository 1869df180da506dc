/** The seeds that `IDUNN_SEEDS` chooses, or else `usual`. Both are numbers and ranges, as in `7` or `1-5,9`. */
export const chosenSeeds = (usual: string): readonly number[] =>
  (process.env['IDUNN_SEEDS'] ?? usual).split(',').flatMap((range) => {
    const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
    if (from === undefined) throw new Error('IDUNN_SEEDS must have numbers or ranges, such as 1-500');
    return Array.from({ length: Number(to) - Number(from) + 1 }, (_, index) => Number(from) + index);
  });
