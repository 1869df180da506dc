import { refusedWrites } from '@idunn/kernel/writes';

const IN_RELEASE = /^.*\/[0-9a-f]{64}\/[^/]+\/|^\.\//;

const MAKES_DIRECTORY = /mkdir|makedirs|create ?director/i;
/** How many characters around an error are searched for the call. Python names it in another line of the traceback. */
const NEAR = 200;

/** The first refused write in a program's output, with its path as a recipe would name it. */
export function refusedWrite(output: string): { readonly path: string; readonly remedy: string } | null {
  const [found] = refusedWrites(output);
  if (found === undefined) return null;
  const path = found.path.replace(IN_RELEASE, '');
  const near = output.slice(Math.max(0, found.from - NEAR), found.to + NEAR);
  return { path, remedy: howToKeep(MAKES_DIRECTORY.test(near) ? path : path.replace(/\/[^/.]+$/, '')) };
}

/** The recipe's lines that make a written path a store, or scratch. A name with an extension is taken for a file. */
export function howToKeep(path: string): string {
  const directory = path.replace(/(?:^|\/)[^/]+\.\w+$|\/$/, '');
  if (/^(?:\/app|\/usr\/src\/app)?$/.test(directory)) {
    return 'Have the program write into a directory of its own, and make that a store or scratch in the recipe.';
  }
  const id = /[a-z][a-z0-9]{0,31}/.exec(directory.split('/').at(-1)?.toLowerCase() ?? '')?.[0] ?? 'files';
  const fields = Object.entries({ id, kind: 'files', path: id, mount: directory });
  return [
    `If that is a cache or a log, add "${directory}" to scratch under [service]. If it is data, add to the recipe:`,
    '  [[state.store]]',
    ...fields.map(([key, value]) => `  ${key} = ${JSON.stringify(value)}`),
  ].join('\n');
}
