import { posix } from 'node:path';
import { SETTINGS_FILE, USUAL_VOLUME } from '../declared/files.ts';
import { LOGS, TEMPORARY, TOOL_CACHE } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { purposeOf } from '../guess/environment.ts';
import { type Doubt, declaredFact, type Store, suspicion, type Wishes } from '../model.ts';
import { isWithin } from '../paths.ts';
import type { Known } from './known.ts';
import type { Reasoned } from './port.ts';

const BY_PROGRAM = 'the program';
const BY_CODE = 'its code';

export interface Volumes {
  readonly stores: readonly Store[];
  readonly scratch: readonly string[];
}

/** Each directory that the image keeps data in becomes a store at the same path. */
export function volumesOf(
  facts: Facts,
  wishes: Wishes,
  { found, image, stores: usual }: Known,
  databases: readonly Store[],
): Reasoned<Volumes> {
  const at = (path: string): string => posix.resolve(image.workingDirectory, path);
  const asked = wishes.stores.filter(({ kind }) => kind === 'files');
  const declared = [
    ...asked.map(({ path }) => ({ value: at(path), where: '--state' })),
    ...image.volumes.filter(({ value }) => !TOOL_CACHE.test(value)),
    ...found.declared.volumes.map(({ value, where }) => ({ value: at(value), where })),
  ];
  const implied = [
    ...usual.flatMap(({ kind, mount, guess }) => {
      const directory = kind === 'files' ? mount : posix.dirname(mount ?? '');
      const hidesSource = kind === 'sqlite' && holdsSource(facts, directory ?? '');
      return directory === undefined || hidesSource
        ? []
        : { value: at(directory), where: guess === undefined ? BY_PROGRAM : BY_CODE };
    }),
    ...[...image.environment].flatMap(([name, { value, where }]) => {
      const path = value.replace(/^(?:file:|sqlite\d?:(?:\/\/\/)?)/, '');
      const isDatabase = /\.(?:db|sqlite3?)$/.test(path) && path.includes('/');
      if (!isDatabase && (purposeOf(name) !== 'state-root' || path === '')) return [];
      const directory = at(isDatabase ? posix.dirname(path) : path);
      // Beside a declared volume, a path among the sources is a link into it, or a default that is not used.
      const isLink = declared.length > 0 && holdsSource(facts, posix.relative(image.workingDirectory, directory));
      return isLink ? [] : { value: directory, where: `${name} in ${where}` };
    }),
    ...[
      ...(found.dockerfile.text.match(/\bmkdir [^&;\n]*/g) ?? []),
      ...[...image.environment.values()].map(({ value }) => value).filter((value) => !SETTINGS_FILE.test(value)),
    ]
      .flatMap((words) => words.match(USUAL_VOLUME) ?? [])
      // A store would hide what later commits copy there.
      .filter((value) => !image.copies.some((target) => isWithin(target, value)))
      .map((value) => ({ value, where: BY_CODE })),
    // A store would hide the program's own files.
  ].filter(
    ({ value }) => !isWithin(image.workingDirectory, value) && !declared.some((one) => isWithin(value, one.value)),
  );
  const isNested = (path: string): boolean => implied.some(({ value }) => value !== path && isWithin(path, value));
  const all = [...declared, ...implied.filter(({ value }) => !isNested(value))].filter(
    ({ value }, index, list) => list.findIndex((one) => one.value === value) === index,
  );
  const kept = all.filter(({ value, where }) => !TEMPORARY.test(value) && (where === '--state' || !LOGS.test(value)));
  const stores = [...databases];
  for (const { value: mount, where } of kept) {
    const name =
      posix
        .basename(mount)
        .toLowerCase()
        .replaceAll(/[^a-z0-9]+/g, '-')
        .replaceAll(/^-|-$/g, '') || 'data';
    const id = stores.some((one) => one.id === name) ? `${name}-${stores.length + 1}` : name;
    stores.push({ id, kind: 'files', path: id, mount, ...(where === BY_CODE && { guess: `${BY_CODE} names it` }) });
  }
  // A volume that the image, the compose file or the user names probably holds a database whose place is not declared.
  const hasVolume = kept.some(({ where }) => where !== BY_PROGRAM && where !== BY_CODE);
  const lost = usual.filter(
    ({ kind, mount, guess }) =>
      kind === 'sqlite' &&
      !(hasVolume && guess !== undefined) &&
      mount !== undefined &&
      !kept.some((one) => isWithin(at(mount), one.value)),
  );
  const unplaced = !hasVolume
    ? usual.filter(({ id, kind, mount }) => kind === 'sqlite' && !mount && databases.every((one) => one.id !== id))
    : [];
  return {
    value: { stores, scratch: all.flatMap((one) => (kept.includes(one) || one.value === '/tmp' ? [] : one.value)) },
    guesses: kept.map(({ value, where }) =>
      (declared.some((one) => one.value === value) ? declaredFact : suspicion)(
        `all that it writes to ${value} is kept`,
        `${where} names it`,
      ),
    ),
    doubts: [...lost.map(lostDatabase), ...unplaced.map(unplacedDatabase)],
  };
}

const holdsSource = ({ tracked }: Facts, directory: string): boolean =>
  directory === '.' || tracked.some((file) => !/\.(?:git)?(?:keep|ignore)$/.test(file) && isWithin(file, directory));

const lostDatabase = ({ mount }: Store): Doubt => ({
  what: `its SQLite file ${mount} lies among the image's own files, and is lost at each start`,
  remedy: 'Move it to a directory of its own, such as data/. Or use --builder stack, which keeps it where it is.',
});

const unplacedDatabase = ({ path }: Store): Doubt => ({
  what: `nothing shows where its SQLite file ${path} lies; outside a kept directory it is lost at each start`,
  remedy: 'Name its directory by VOLUME, or take its path from DATABASE_PATH. Then run idunn init again.',
});
