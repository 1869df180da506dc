import { access, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  makeStopDirectory,
  readStop,
  type Stop,
  type StopFile,
  type StopKind,
  stopFile,
  uidOf,
  WHOLE_FLEET,
  writeStop,
} from '@idunn/authority';
import type { DeepReadonly, RefusalAnswer } from '@idunn/client';
import { OBSERVER } from '@idunn/client';
import { HOLD_IN_CLUSTER } from '@idunn/client/words';
import { sudoCaller } from '@idunn/install/system';
import { type Evidence, refusal } from '@idunn/kernel';
import { boundCluster, boundTargets } from '../bound.ts';
import { type CommonOptions, type Context, openContext, refuse, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { unconfirmedNote, whyUnconfirmed } from './confirm.ts';
import { holdElsewhere } from './hold-elsewhere.ts';
import { renderStop, type StopDocument } from './render.ts';

export interface StopOptions extends CommonOptions {
  readonly wholeFleet?: boolean;
  readonly reason?: string;
  readonly store?: string;
  readonly targetId?: string;
  readonly ownerUser?: string;
}

export type Verb = 'engage' | 'clear' | 'status';

/** The stop file that the command concerns, and whether the command may create its directory. */
interface StopLocation {
  readonly about: StopFile;
  readonly own: boolean;
  readonly context?: Context;
  /** The command that clears the freeze or hold, run by its owner. */
  readonly clearedBy: string;
}

/**
 * `idunn freeze|hold engage|clear|status`: reads and writes the record directly, so that it works without a daemon.
 * After a write, it reads the record back as the daemon will.
 */
export async function changeStop(
  environment: Environment,
  kind: StopKind,
  verb: Verb,
  target: string | undefined,
  options: StopOptions,
): Promise<number> {
  const json = options.json ?? false;
  const isOfService = kind === 'hold' && target !== undefined && options.store === undefined && !options.wholeFleet;
  const remoteExitCode = isOfService ? await holdElsewhere(environment, verb, target, options) : null;
  if (remoteExitCode !== null) return remoteExitCode;

  const location = await locateStop(environment, kind, target, options);
  if ('code' in location) {
    refuse(environment, json, location);
    return location.code === 'words-invalid' ? EXIT.usage : EXIT.refused;
  }

  const { about, own, context, clearedBy } = location;
  if (verb !== 'status') {
    const made = own ? await makeStopDirectory(dirname(about.file)) : null;
    if (made?.ok === false) return refuse(environment, json, made.refusal);
    const written = await writeStop(about, {
      state: verb === 'engage' ? 'engaged' : 'clear',
      by: (environment.caller && sudoCaller(environment)?.name) ?? environment.user.name,
      reason: options.reason ?? '',
      since: new Date(environment.nowMs()).toISOString(),
      freshId: environment.freshId('draft'),
    });
    if (!written.ok) return refuse(environment, json, written.refusal);
  }

  const unconfirmed =
    kind === 'freeze' && verb !== 'status' && context ? await whyUnconfirmed(context, target ?? null) : [];
  const read = await readStop(about);
  const also = own && target !== undefined ? await fleetWide(about) : [];
  const answer = { ...toStopDocument(about, clearedBy, read), also, ...(unconfirmed.length > 0 && { unconfirmed }) };
  if (json) printJson(environment, answer);
  else {
    const style = styleOf(environment, environment.out);
    const lines = [answer, ...also].flatMap((stop) => renderStop(stop, style));
    const isHeld = kind === 'hold' && answer.state === 'engaged' && context !== undefined;
    if (isHeld && (await boundCluster(context.located.directory, target)))
      lines.push(style.note(`! ${HOLD_IN_CLUSTER}`));
    for (const why of unconfirmed) lines.push(style.note(unconfirmedNote(why)));
    printLines(environment.out, lines);
  }
  // Fail if the daemon would not accept the written record as its owner's.
  return verb !== 'status' && read.kind !== 'seen' ? EXIT.failed : EXIT.done;
}

/** The fleet-wide stop, if it also blocks the target. */
async function fleetWide(about: StopFile): Promise<StopDocument[]> {
  const file = join(dirname(about.file), `${WHOLE_FLEET}.json`);
  const fleetStop = { ...about, file, target: WHOLE_FLEET };
  const answer = toStopDocument(fleetStop, `idunn ${about.kind} clear --fleet`, await readStop(fleetStop));
  return answer.state === 'engaged' || answer.state === 'unreadable' ? [answer] : [];
}

function toStopDocument({ kind, target, file }: StopFile, clearedBy: string, read: Evidence<Stop>): StopDocument {
  const about = {
    schema: 'idunn.stop/v1',
    kind,
    target: target === WHOLE_FLEET ? null : target,
    file,
    clearedBy,
  } as const;
  if (read.kind === 'seen') {
    const { state, by, reason, since } = read.value.record;
    return { ...about, state, by, reason, since };
  }
  const reason = read.kind === 'unknown' ? read.because : null;
  return { ...about, state: read.kind === 'absent' ? 'absent' : 'unreadable', by: null, reason, since: null };
}

async function locateStop(
  environment: Environment,
  kind: StopKind,
  target: string | undefined,
  options: StopOptions,
): Promise<StopLocation | DeepReadonly<RefusalAnswer>> {
  if (options.store !== undefined) return locateInStore(environment, kind, target, options, options.store);
  if (options.targetId !== undefined || options.ownerUser !== undefined) {
    return usageError('--target-id and --owner-user belong to --store.');
  }
  const isWholeFleet = options.wholeFleet === true;
  if (isWholeFleet === (target !== undefined)) return usageError('Give one service, or --fleet for all services.');

  const opened = await openContext(environment, options);
  if (!opened.ok) return opened.refusal;
  const name = target ?? WHOLE_FLEET;
  const file = stopFile(opened.value.directories.state, kind, name);
  const unknown = target === undefined ? null : await unknownTarget(opened.value, target, file);
  if (unknown !== null) return unknown;
  const ownerUid = await ownerOf(environment, dirname(file), opened.value.directories.state);
  const clearedBy = `idunn ${kind} clear ${target ?? '--fleet'}`;
  return { about: { file, kind, target: name, ownerUid }, own: true, context: opened.value, clearedBy };
}

/**
 * The uid that must own the record: the owner of its directory, which is what that user's daemon expects. If the
 * directory is root's or is missing, uses the caller's uid.
 */
async function ownerOf({ user }: Environment, ...directories: readonly string[]): Promise<number> {
  for (const directory of directories) {
    const stats = await stat(directory).catch(() => null);
    if (stats !== null) return stats.uid === 0 ? user.uid : stats.uid;
  }
  return user.uid;
}

/**
 * Refuses a freeze or hold on an unknown target, because the operator would rely on it and it would stop nothing.
 * Nothing is refused if the bindings cannot be listed, or if the record exists, so that it can always be cleared. A
 * target whose binding is gone is recognized by its logs or by the daemon.
 */
async function unknownTarget(
  { located, directories, client }: Context,
  target: string,
  file: string,
): Promise<DeepReadonly<RefusalAnswer> | null> {
  const targets = await boundTargets(located.directory);
  if (targets === null || target === OBSERVER || targets.includes(target)) return null;
  const traces = await Promise.allSettled([access(file), access(join(directories.logs, target))]);
  if (traces.some(({ status }) => status === 'fulfilled') || (await client.inspect(target)).ok) return null;
  const reason = `this fleet has no binding for the service ${target}`;
  return withSuggestion(refusal('target-unknown', reason, { detail: { targets, unknownName: target } }));
}

async function locateInStore(
  environment: Environment,
  kind: StopKind,
  target: string | undefined,
  { targetId, ownerUser, wholeFleet }: StopOptions,
  file: string,
): Promise<StopLocation | DeepReadonly<RefusalAnswer>> {
  if (target !== undefined || wholeFleet === true || targetId === undefined) {
    return usageError('--store takes the service as --target-id ID, and no other.');
  }
  const ownedBy = (ownerUid: number): StopLocation => ({
    about: { file, kind, target: targetId, ownerUid },
    own: false,
    clearedBy: `idunn ${kind} clear --store ${file} --target-id ${targetId}`,
  });
  if (ownerUser === undefined) return ownedBy(await ownerOf(environment, dirname(file)));
  const account = await uidOf(ownerUser);
  if (account.kind === 'seen') return ownedBy(account.value);
  return usageError(
    `${ownerUser} ${account.kind === 'absent' ? 'is no account here' : `is unknown: ${account.because}`}.`,
  );
}

const usageError = (reason: string): DeepReadonly<RefusalAnswer> =>
  refusal('words-invalid', reason, { remedy: 'Run the command with --help for its usage.' });
