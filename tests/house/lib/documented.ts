import { alternativesOf, isInside, type Tree } from './surface/tree.ts';

/** The path of every field that holds no others, without the names that users give. */
export function fieldPaths(tree: Tree): readonly (readonly string[])[] {
  const found = alternativesOf(tree).flatMap((one) =>
    isInside(one)
      ? Object.entries(one).flatMap(([step, inner]) => {
          const name = step.replace(/\?$/, '');
          const own = name === 'NAME' || name === '[]' ? [] : [name];
          const below = fieldPaths(inner);
          return below.length === 0 ? [own] : below.map((path) => [...own, ...path]);
        })
      : [],
  );
  return [...new Map(found.map((path) => [path.join('.'), path])).values()];
}
