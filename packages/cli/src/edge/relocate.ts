import { lstat, readdir, readFile, readlink, realpath, symlink, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Answer, answered, checkFleetTrusted, FLEET_FILE } from '@idunn/client';
import { LONGEST_RUNTIME_BYTES } from '@idunn/install/setup';
import { decline, exists } from '@idunn/install/system';
import { replaceFile, syncToDisk } from '@idunn/kernel';
import { libc, PathTrust, pin } from '@idunn/kernel/ownership';

const [AT_FDCWD, RENAME_EXCHANGE] = [-100, 2];

/** The result of moving a fleet's directory. Repeating a finished move does nothing. */
export interface FleetRelocation {
  readonly from: string;
  readonly to: string;
  readonly moved: boolean;
  readonly linked: boolean;
  readonly rewritten: readonly string[];
}

/**
 * Renames a fleet's directory to a trusted location. Running programs keep their open files, and find the others
 * through a link at the old path. Each step first checks whether it is already done (I6). Nothing in the fleet is
 * executed.
 */
export async function relocateFleet(from: string, to: string): Promise<Answer<FleetRelocation>> {
  const isSafe = await checkFleetTrusted(to);
  if (!isSafe.ok) return isSafe;
  // Another user may swap the directories above the fleet at any moment, so all steps use the directory pinned here.
  await using above = await pin(await realpath(dirname(from)).catch(() => dirname(from)));
  if (above === null) return noFleetIn(from);
  const old = join(above.path, basename(from));
  const isThere = await lstat(old).catch(() => null);
  const isLinked = (await readlink(old).catch(() => null)) === to;
  const mustMove = isThere !== null && !isLinked;
  if (mustMove) {
    const moved = await move(old, from, to);
    if (!moved.ok) return moved;
  }
  if (!(await exists(join(to, FLEET_FILE)))) return noFleetIn(from);
  // The old path is gone if the operator has moved the fleet to another file system. It still needs the link.
  if (isThere === null) {
    // The parent must be a real path. Otherwise another user's link could control where root creates the new link.
    if ((await readlink(above.path)) !== dirname(from)) return noFleetIn(from);
    await symlink(to, old);
  }
  for (const directory of [above.path, dirname(to)]) await syncToDisk(directory);
  // Check again here, where no other user can change the files during the check.
  const trusted = await checkFleetTrusted(to);
  if (!trusted.ok) {
    const remedy = `${trusted.refusal.remedy} The fleet is now in ${to}; afterwards run the same relocate again.`;
    return { ok: false, refusal: { ...trusted.refusal, remedy } };
  }
  const rewritten = await rewritePaths(from, to);
  return rewritten.ok
    ? answered({ from, to, moved: mustMove, linked: !isLinked, rewritten: rewritten.value })
    : rewritten;
}

const noFleetIn = (directory: string): Answer<never> =>
  decline('fleet-not-found', `${directory} is no directory that holds ${FLEET_FILE}.`);

async function move(old: string, from: string, to: string): Promise<Answer<'moved'>> {
  const stays = (because: string, remedy: string) =>
    decline('files-unusable', `The fleet stays in ${from}: ${because}.`, { remedy });
  const status = await lstat(old);
  const text = await readFile(join(old, FLEET_FILE), 'utf8').catch(() => null);
  if (!status.isDirectory() || text === null) return noFleetIn(from);
  if (status.uid !== process.geteuid?.()) {
    return decline('fleet-untrusted', `${from} belongs to another user.`, { remedy: 'Run Idunn as that user.' });
  }
  // Refuse a real path that is already trusted. Otherwise another user's link could make this command move a different
  // fleet of root's.
  if ((await new PathTrust().check(await realpath(old))) === null) {
    return stays('no other user controls its real path', 'Name that path with --fleet; the fleet needs no move.');
  }
  if (/^[^#\n]*["']\.\.\//m.test(text)) {
    return stays(`a path in ${FLEET_FILE} begins with ../`, 'Make that path absolute, and run the command again.');
  }
  if (Buffer.byteLength(join(to, 'run')) > LONGEST_RUNTIME_BYTES && (await exists(join(old, 'run')))) {
    return stays(`${to} is too long for the paths of its sockets`, 'Name a shorter directory.');
  }
  // The link replaces the directory atomically. Otherwise a running daemon would recreate its directories in between.
  if ((await readlink(to).catch(() => null)) !== to) {
    if (await exists(to)) return stays(`${to} exists`, 'Name a directory that does not exist yet.');
    if (!(await exists(dirname(to)))) return stays(`${dirname(to)} does not exist`, 'Make it first.');
    await symlink(to, to);
  }
  if (libc()?.renameat2(AT_FDCWD, old, AT_FDCWD, to, RENAME_EXCHANGE) === 0) return answered('moved');
  await unlink(to);
  return stays(
    `it cannot be renamed to ${to}`,
    'Name a directory on the same file system. Or end the fleet’s programs, move it with mv, and run this again.',
  );
}

/**
 * `init` wrote each state root as an absolute path into the fleet, so this rewrites them. Returns the changed files.
 */
async function rewritePaths(from: string, to: string): Promise<Answer<readonly string[]>> {
  const opening = (directory: string): string => JSON.stringify(`${directory}/`).slice(0, -1);
  const bindings = (await readdir(join(to, 'bindings')).catch(() => [])).filter((name) => name.endsWith('.toml'));
  const [changed, left]: [string[], string[]] = [[], []];
  for (const file of [join(to, FLEET_FILE), ...bindings.map((name) => join(to, 'bindings', name))]) {
    // Skip an untrusted file. Its rewritten copy would look trusted, although another user may have written it.
    if ((await new PathTrust().check(file)) !== null) {
      left.push(file);
      continue;
    }
    const before = await readFile(file, 'utf8');
    const text = (await lstat(file)).isFile() ? before.split(opening(from)).join(opening(to)) : before;
    if (text.split('\n').some((line) => !/^\s*#/.test(line) && line.includes(`${from}/`))) left.push(file);
    if (text === before) continue;
    const written = await replaceFile(file, text);
    if (written.kind !== 'durable') return decline('files-unusable', `${file}: ${written.because}`);
    changed.push(file);
  }
  if (left.length === 0) return answered(changed);
  return decline('files-unusable', `The fleet is now in ${to}, but ${left.join(', ')} may still name ${from}.`, {
    remedy: 'Write the new path there, let only root write these files, and run the same relocate again.',
  });
}
