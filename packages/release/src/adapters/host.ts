import { constants } from 'node:fs';
import { access, lstat, realpath, stat } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { basename, dirname } from 'node:path';
import {
  addressName,
  type Bar,
  foldedName,
  type HostFacts,
  type HostQuestions,
  type Lineage,
  type ListenAddress,
} from '@idunn/config';
import {
  absent,
  type Digest,
  type Evidence,
  freeBytesAt,
  ON_WINDOWS,
  type Outcome,
  type Refusal,
  seen,
  unknown,
} from '@idunn/kernel';
import { PathTrust, sharedWith } from '@idunn/kernel/ownership';
import type { HostPort } from '../ports/host-port.ts';
import { accountOf, groupOf, uidOf } from './accounts.ts';
import type { DigestMemo } from './digest-memo.ts';
import { absentAsNull, isErrno } from './files.ts';
import { LanguageVersions } from './language-versions.ts';

export interface HostFactsOptions {
  readonly digests: DigestMemo;
  /** The user that Idunn runs as. */
  readonly uid: number;
  /** The enrolled signer's public key. */
  readonly signer: (target: string) => Promise<Evidence<{ readonly keyId: string; readonly publicKey: string }>>;
  /** What prevents a target's route from listening on an address. If omitted, that is unknown. */
  readonly barTo?: (address: ListenAddress, route: HostQuestions['route']) => Promise<Bar | null>;
  readonly endsProvable?: () => boolean;
  /** Creates a sandbox as a rehearsal would. If omitted, it is unknown whether one can be created. */
  readonly sandbox?: () => Promise<Outcome<unknown>>;
  /** Whether a build step can get a sandbox. */
  readonly sandboxesSteps?: () => Promise<boolean>;
  /** The names of a target's secrets whose values came from another machine. */
  readonly carried?: (target: string) => Promise<readonly string[]>;
}

/** Inspects this machine. */
export function createHost({
  digests,
  uid,
  signer,
  barTo,
  endsProvable,
  sandbox,
  sandboxesSteps,
  carried,
}: HostFactsOptions): HostPort {
  const versions = new LanguageVersions();
  return {
    async look(questions: HostQuestions): Promise<HostFacts> {
      const trust = new PathTrust(uid);
      const { disk } = questions;
      return {
        ...(ON_WINDOWS ? { platform: 'windows' } : {}),
        interpreters: await inspectEach(questions.interpreters, (path) => inspectInterpreter(path, digests)),
        programs: await inspectEach(questions.programs, inspectProgram),
        versions: await versions.of([...questions.interpreters, ...questions.programs]),
        secrets: await inspectEach(questions.secrets, (path) => inspectSecret(path, uid)),
        directories: await inspectEach(questions.directories, async (path) => seen(await lineage(path))),
        mounts: await inspectEach(questions.mounts, async (path) => seen(await existingLineage(await realpath(path)))),
        devices: await inspectEach(questions.devices ?? [], inspectDevice),
        cpuMillis: availableParallelism() * 1_000,
        ...(disk === undefined ? {} : { disk: { path: disk, freeBytes: await freeBytes(disk).catch(asEvidence) } }),
        users: await inspectEach(questions.users, uidOf),
        accounts: await inspectEach(questions.accounts ?? [], accountOf),
        groups: await inspectEach(questions.groups ?? [], groupOf),
        untrusted: {
          ...(await inspectEach(questions.secrets, async (path) => seen(await trust.check(path)))),
          ...(await inspectEach(questions.givenRoots ?? [], async (path) => seen(await trust.checkWayTo(path)))),
        },
        uid,
        signer: await signer(questions.target),
        ...(carried === undefined ? {} : { carried: await carried(questions.target) }),
        ...(barTo === undefined
          ? {}
          : { barred: await barsTo(questions.listen ?? [], (address) => barTo(address, questions.route)) }),
        ...(endsProvable === undefined ? {} : { endsProvable: endsProvable() }),
        ...(questions.sandbox === true && sandbox !== undefined ? { unconfined: refusalOf(await sandbox()) } : {}),
        ...(questions.sandbox === true && sandboxesSteps && { sandboxesSteps: await sandboxesSteps() }),
      };
    },
  };
}

async function barsTo(
  addresses: readonly ListenAddress[],
  barTo: (address: ListenAddress) => Promise<Bar | null>,
): Promise<Record<string, Bar | null>> {
  const bars = addresses.map(async (address) => [addressName(address), await barTo(address)] as const);
  return Object.fromEntries(await Promise.all(bars));
}

const refusalOf = (outcome: Outcome<unknown>): Refusal | null => (outcome.ok ? null : outcome.refusal);

async function inspectEach<T>(
  paths: readonly string[],
  look: (path: string) => Promise<Evidence<T>>,
): Promise<Record<string, Evidence<T>>> {
  const answers = [...new Set(paths)].map(async (path) => [path, await look(path).catch(asEvidence)] as const);
  return Object.fromEntries(await Promise.all(answers));
}

/** Only "no such file" means absent. Any other error means unknown (I10). */
function asEvidence(error: unknown): Evidence<never> {
  if (isErrno(error) && (error.code === 'ENOENT' || error.code === 'ENOTDIR')) return absent;
  if (error instanceof Error) return unknown(error.message);
  throw error;
}

async function inspectInterpreter(path: string, digests: DigestMemo): Promise<Evidence<Digest>> {
  const executable = await inspectProgram(path);
  if (executable.kind !== 'seen') return executable;
  return executable.value === 'executable' ? seen(await digests.digest(await realpath(path))) : absent;
}

async function inspectProgram(path: string): Promise<Evidence<'executable' | 'not-executable'>> {
  if (!(await stat(path)).isFile()) return seen('not-executable');
  if (ON_WINDOWS) return seen(/\.(?:exe|com|cmd|bat)$/i.test(path) ? 'executable' : 'not-executable');
  return seen(
    await access(path, constants.X_OK).then(
      () => 'executable' as const,
      () => 'not-executable' as const,
    ),
  );
}

const inspectDevice = async (path: string): Promise<Evidence<'character-device' | 'other'>> =>
  seen((await stat(path)).isCharacterDevice() ? 'character-device' : 'other');

/** A directory that does not exist yet will be on its parent's file system. */
async function freeBytes(path: string): Promise<Evidence<number>> {
  const bytes = await freeBytesAt(path).catch(absentAsNull);
  if (bytes !== null) return seen(bytes);
  return isTop(path) ? absent : freeBytes(dirname(path));
}

async function inspectSecret(path: string, uid: number): Promise<HostFacts['secrets'][string]> {
  const file = await lstat(path);
  if (file.isSymbolicLink()) return seen('link');
  if (!file.isFile()) return seen('not-a-file');
  if (ON_WINDOWS) return seen(sharedWith(path) === null ? 'private' : 'readable-by-others');
  const hasTrustedOwner = file.uid === uid || file.uid === 0;
  return seen(hasTrustedOwner && (file.mode & 0o077) === 0 ? 'private' : 'readable-by-others');
}

/**
 * Identifies a path and each of its parents by device and inode. A part that does not exist yet is identified by its
 * parent's identity and its own name.
 */
async function lineage(path: string): Promise<Lineage> {
  // The entry is read first, because another deployment may create the path between the two calls.
  const entry = await lstat(path).catch(absentAsNull);
  const real = await realpath(path).catch(absentAsNull);
  if (real !== null) return existingLineage(real);
  if (entry?.isSymbolicLink()) throw new Error(`${path} is a dangling link`);
  if (isTop(path)) throw new Error(`there is no drive ${path}`);
  const parentLineage = await lineage(dirname(path));
  return [`${parentLineage[0]}/${ON_WINDOWS ? foldedName(basename(path)) : basename(path)}`, ...parentLineage];
}

async function existingLineage(real: string): Promise<Lineage> {
  const { dev, ino } = await stat(real, { bigint: true });
  const identity = `${dev}:${ino}`;
  return isTop(real) ? [identity] : [identity, ...(await existingLineage(dirname(real)))];
}

const isTop = (path: string): boolean => dirname(path) === path;
