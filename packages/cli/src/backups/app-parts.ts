// An app's Redis has its own backups, each taken together with a backup of the app. These functions let the backup and
// restore commands treat such a pair as one backup.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Answer, answered, type OutcomeEvent } from '@idunn/client';
import { type PartBackup, partBackups, snapshotBeside } from '@idunn/kernel';
import { type Context, refuse } from '../context.ts';
import { EXIT, exitOfOutcome } from '../exit.ts';
import { type FollowOptions, followTransaction } from '../follow/follow.ts';
import type { DaemonFile } from '../remote/files.ts';
import { agrees } from '../render/confirm.ts';
import { printable, printLines } from '../render/print.ts';

/** Returns the service whose backups to use: `target` itself, or the server that stores all its data. */
export async function holderOfData({ client, environment, json }: Context, target: string): Promise<string> {
  const listed = await client.backups(target);
  if (!listed.ok || listed.value.dataIn === undefined || listed.value.backups.length > 0) return target;
  if (!json) environment.err.write(`The data of ${target} is in ${listed.value.dataIn}.\n`);
  return listed.value.dataIn;
}

export interface PartsChoice {
  readonly withParts: boolean;
  /** The parts that have data of their own. */
  readonly parts: readonly PartBackup[];
}

/**
 * Decides whether a restore includes the app's parts. A restore never rewinds a queue unasked: that would run its jobs
 * again, and drop the newer ones.
 */
export async function chooseParts(
  context: Context,
  target: string,
  backup: DaemonFile,
  options: Readonly<{ from?: string; withParts?: true; detach?: boolean }>,
): Promise<Answer<PartsChoice>> {
  const { environment, client, json } = context;
  const backupFile = options.from === undefined ? backup.path : resolve(environment.directory, options.from);
  const listed = await client.backups(target);
  const parts = listed.ok ? partBackups(listed.value, backupFile, existsSync) : [];
  const backedUp = parts.flatMap(({ target: part, file }) => (file === null ? [] : { target: part, file }));
  const names = backedUp.map((part) => part.target).join(' and ');
  const question = `Restore ${names} to the same time? Jobs that were queued then run again, and newer ones are lost.`;
  const mayAsk = backedUp.length > 0 && !json && options.detach !== true && environment.isUnattended?.() === false;
  const withParts = options.withParts ?? (mayAsk && (await agrees(environment, question)));
  for (const part of withParts ? backedUp : []) {
    const sent = await backup.upload?.(part.file, snapshotBeside(backup.path, part.target));
    if (sent?.ok === false) return sent;
  }
  return answered({ withParts, parts });
}

/** Says what became of each part, once the app's restore has ended. Returns the exit code. */
export async function reportParts(
  context: Context,
  { transaction: appTransaction }: OutcomeEvent,
  { withParts, parts }: PartsChoice,
  options: FollowOptions,
): Promise<number> {
  const { environment, client, json } = context;
  const read = withParts ? await client.transaction(appTransaction) : null;
  if (read?.ok === false) return refuse(environment, json, read.refusal);
  const restores = read?.value.parts ?? [];
  const codes: number[] = [];
  for (const { target, transaction } of restores) {
    const request = { kind: 'restore', operationId: transaction, target, file: '' } as const;
    const outcome = await followTransaction(context, { request, target, transaction }, { ...options, isQuiet: true });
    codes.push(exitOfOutcome(outcome));
  }
  const notRestored = parts.filter((part) => !restores.some(({ target }) => target === part.target));
  if (!json) printLines(environment.out, notRestored.map(howToRewind).map(printable));
  return codes.find((code) => code !== EXIT.done) ?? EXIT.done;
}

function howToRewind({ target, file }: PartBackup): string {
  const how = file === null ? `: idunn restore ${target}` : ` to the same time: idunn restore ${target} --from ${file}`;
  return `${target} keeps its present data. To rewind it${how}`;
}
