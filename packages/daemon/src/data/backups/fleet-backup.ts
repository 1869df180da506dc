// Backs up the fleet itself: its configuration, records and keys.

import { isUtf8 } from 'node:buffer';
import { existsSync, lstatSync, readdirSync, type Stats, statSync } from 'node:fs';
import { copyFile, mkdir, realpath, rename, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { WHOLE_FLEET } from '@idunn/authority';
import type { FleetBackup } from '@idunn/client';
import type { Fleet, StateStore } from '@idunn/config';
import { copyStores, newArchiveFile, packArchive } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { ownInstallation } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { fileNameOf } from '@idunn/stores';
import { RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { FLEET_STATE, foreignPlaces, isConfiguration, isOwnState } from '../records-tool/content.ts';
import { type MaintenanceContext, scratchIn, sortedNamesIn } from '../records-tool/context.ts';
import { answerOf, unpackFleet } from '../records-tool/unpack.ts';

/** How often the copy is attempted if a key or another file changes meanwhile. */
const ATTEMPTS = 3;

/** Copies configuration, records and keys while the daemon may run. The file gets its name once it was read back. */
export async function backUpFleet(
  context: MaintenanceContext,
  { to, reason }: { readonly to: string | null; readonly reason: string | null },
  kind: 'manual' | 'scheduled' = 'manual',
): Promise<Outcome<FleetBackup>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet } = opened.value.last;
  const { state } = fleet.directories;
  if (!existsSync(join(state, RECORDS))) {
    const remedy = 'A fleet has records and keys once its daemon has run: idunn daemon --detach.';
    return refused(refusal('nothing-to-back-up', `There is no ${RECORDS} in ${state}.`, { remedy }));
  }
  const about = { fleet: fleet.id, kind, takenAt: new Date(context.clock.wallMs()).toISOString() } as const;
  if (to === null) await mkdir(join(state, 'backups'), { recursive: true, mode: 0o700 });
  const place = to ?? `${join(state, 'backups')}/`;
  const named = newArchiveFile(place, fileNameOf({ ...about, target: `${fleet.id}.fleet` }));
  if (!named.ok) return named;
  const file = named.value;

  await using scratch = await scratchIn(state);
  const copy = join(scratch.path, 'copy');
  const flaws = await copyAtOneInstant(context, fleet, copy);
  if (!flaws.ok) return flaws;
  const { stateId, schema: stateSchema, stores } = FLEET_STATE;
  const facts = {
    schema: 'idunn.backup-manifest/v1' as const,
    ...about,
    target: WHOLE_FLEET,
    actor: kind === 'manual' ? `user:${context.user.name}` : 'idunn',
    reason,
    revision: ownInstallation().build,
    stateId,
    stateSchema,
    epoch: 0,
    stores: [...stores],
    flaws: [...flaws.value],
  };
  await using beside = await scratchIn(dirname(file) === state ? scratch.path : dirname(file));
  const draft = join(beside.path, 'backup.tar.gz');
  const check = () => unpackFleet(context, draft, join(scratch.path, 'check'));
  const packed = await packArchive(context, { copy, draft, file, facts }, check);
  return packed.ok ? ok(answerOf(packed.value)) : packed;
}

/**
 * Copies the records and files consistently. The records are one snapshot, and no file may change while it is taken.
 */
async function copyAtOneInstant(
  context: MaintenanceContext,
  fleet: Fleet,
  copy: string,
): Promise<Outcome<readonly string[]>> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const parts = await partsOf(fleet);
    const before = stampOf(parts);
    await removeTree(copy);
    await mkdir(copy);
    const flaws: string[] = [];
    for (const part of parts) {
      const copied = await copyPart(context, part, join(copy, part.name));
      if (!copied.ok) return copied;
      flaws.push(...part.passed, ...copied.value.map((flaw) => join(part.from, flaw)));
    }
    if (stampOf(await partsOf(fleet)) === before) return ok(flaws.slice(0, 20));
  }
  const reason = 'Idunn’s own files kept changing while it copied them, as they can during a deployment.';
  return refused(
    refusal('backup-failed', reason, { remedy: 'Run idunn backup --fleet again.', detail: { isBusy: true } }),
  );
}

interface Part {
  readonly name: string;
  readonly from: string;
  readonly entries: readonly string[];
  /** Notes on entries that are left out. */
  readonly passed: readonly string[];
}

function partsOf(fleet: Fleet): Promise<readonly Part[]> {
  const foreign = foreignPlaces(fleet);
  const part = async (name: string, from: string, isTaken: (entry: string) => boolean): Promise<Part> => {
    const held = (entry: string) => foreign.find((place) => `${place}/`.startsWith(`${join(from, entry)}/`));
    const names = (await sortedNamesIn(from)).filter(isTaken);
    const passed = names.flatMap((entry) =>
      held(entry) === undefined ? [] : `${join(from, entry)} is left out: it is or holds ${held(entry)}`,
    );
    return { name, from, entries: names.filter((entry) => held(entry) === undefined), passed };
  };
  const { root, directories } = fleet;
  // The fleet's directory may also be its state directory.
  const isOnlyConfiguration =
    root === directories.state ? (name: string) => /^(?:fleet\.toml|bindings|policies)$/.test(name) : null;
  return Promise.all([
    part('configuration', root, isOnlyConfiguration ?? isConfiguration),
    part('idunn', directories.state, (name) => isOwnState(name) && isOnlyConfiguration?.(name) !== true),
  ]);
}

/** A text that changes with every file and record of the fleet's backup, except those below `ignored`. */
export async function stampOfFleet(fleet: Fleet, ignored: string): Promise<string> {
  const records = join(fleet.directories.state, RECORDS);
  return stampOfPaths([...pathsOf(await partsOf(fleet)).filter((path) => path !== ignored), records, `${records}-wal`]);
}

const pathsOf = (parts: readonly Part[]): readonly string[] =>
  parts.flatMap(({ from, entries }) => entries.filter((one) => one !== RECORDS).map((one) => join(from, one)));

const stampOf = (parts: readonly Part[]): string => stampOfPaths(pathsOf(parts));

/**
 * Lists what a copy of the directory holds. Like the copy, it enters no linked directory, as Node's recursive `readdir`
 * would, and leaves out names that are not UTF-8.
 */
const pathsBelow = (directory: string): readonly string[] =>
  readdirSync(directory, { withFileTypes: true, encoding: 'buffer' })
    .filter(({ name }) => isUtf8(name))
    .flatMap((entry) => {
      const path = join(directory, entry.name.toString());
      return entry.isDirectory() ? [path, ...pathsBelow(path)] : path;
    });

function stampOfPaths(paths: readonly string[]): string {
  const mayVanish = { throwIfNoEntry: false } as const;
  const stamp = (path: string, status?: Stats): unknown => [path, status?.ino, status?.size, status?.mtimeMs];
  // The backup may hold the file that a link leads to. Of a linked directory it holds only the link.
  const stampBelow = (path: string): unknown => {
    const status = statSync(path, mayVanish);
    return stamp(path, status?.isFile() === true ? status : lstatSync(path, mayVanish));
  };
  const stampsAt = (top: string): readonly unknown[] => {
    const status = statSync(top, mayVanish);
    const below = status?.isDirectory() === true ? pathsBelow(top) : [];
    return [stamp(top, status), ...below.toSorted().map(stampBelow)];
  };
  return JSON.stringify(paths.flatMap(stampsAt));
}

/** Follows a symlink at the top, because configuration is often kept in a repository elsewhere. */
async function copyPart(
  context: MaintenanceContext,
  { from, entries }: Part,
  to: string,
): Promise<Outcome<readonly string[]>> {
  await mkdir(to);
  const flaws: string[] = [];
  for (const entry of entries) {
    const path = await realpath(join(from, entry)).catch(() => null);
    const status = path === null ? null : await stat(path);
    if (path === null || status === null || !(status.isFile() || status.isDirectory())) continue;
    if (status.isFile() && entry !== RECORDS) {
      await copyFile(path, join(to, entry));
      continue;
    }
    const store: StateStore = { id: 'store', kind: status.isFile() ? 'sqlite' : 'files', path: basename(path) };
    const copied = await copyStores(context, { from: dirname(path), to: join(to, '.copy'), stores: [store] });
    if (!copied.ok) return copied;
    await rename(join(to, '.copy', store.path), join(to, entry));
    await removeTree(join(to, '.copy'));
    flaws.push(...copied.value);
    if (status.isDirectory()) flaws.push(...(await settleLinks(from, to, entry)));
  }
  return ok(flaws);
}

/** Replaces a symlinked binding or policy with its file. Returns a note for each symlink that remains. */
async function settleLinks(from: string, to: string, entry: string): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const link of pathsBelow(join(to, entry)).filter((path) => lstatSync(path).isSymbolicLink())) {
    const name = relative(to, link);
    const isRead = entry === 'bindings' || entry === 'policies';
    if (isRead && statSync(join(from, name), { throwIfNoEntry: false })?.isFile() === true) {
      await unlink(join(to, name));
      await copyFile(join(from, name), join(to, name));
    } else notes.push(`${name} is taken as a link, without what it leads to`);
  }
  return notes;
}
