// Copies production's data to staging: a backup, the previews' scrub, and a restore. Staging gets only scrubbed bytes.

import type { Readable } from 'node:stream';
import { type Binding, boundWebsites, isFromGit, isProtected, isStaticPlan, type StateContract } from '@idunn/config';
import { changedRowsLines, type Outcome, ok, refused, whyUnscrubbed } from '@idunn/kernel';
import { inTransit } from '@idunn/stores';
import { partsWithData } from '../../core/fleet/apps.ts';
import { backupSettings } from '../../data/backups/settings.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { projectScrub } from '../../projects/previews.ts';
import { resultOf } from '../new-service/add.ts';
import { bindingFileOf } from '../previews/members.ts';
import { tooOldOrAway } from './carry.ts';
import { protectStaging, withProtectionOf } from './protection.ts';
import { cannot, membersOf, queue, type StagingCall, type StagingChange, type StagingWork } from './work.ts';

type CopySettings = NonNullable<Binding['copy']>;

const EXAMPLE = `[copy]
neutralise = [{ what = "addresses", statement = "UPDATE users SET email = concat(id, '@x.test')" }]`;

export const namesScrub = ({ scrub, neutralise }: Pick<CopySettings, 'scrub' | 'neutralise'>): boolean =>
  scrub !== undefined || neutralise.length > 0;

export async function copyDown(work: StagingWork): Promise<Outcome<StagingChange>> {
  const { target, upper, context, parts, signal, by } = work;
  // The deployment that follows the restore applies this, before the staging serves the copy.
  const staging = context.fleet.last.fleet.bindings.get(target);
  const deps = { ...parts.domains, parts, signal };
  const edit = { deploys: false, by };
  const protectedNotes = staging
    ? await protectStaging(deps, staging, upper, withProtectionOf(staging, boundWebsites(upper)), edit)
    : ok([]);
  if (!protectedNotes.ok) return protectedNotes;
  const replaced = await replaceData(work, {
    target,
    app: upper,
    reason: `a copy of the data of ${upper.target}`,
    open: (state) => scrubbedBackup(work, state),
  });
  return replaced.ok ? ok({ ...replaced.value, notes: [...protectedNotes.value, ...replaced.value.notes] }) : replaced;
}

interface IncomingCopy {
  readonly target: string;
  /** The binding of the service that gives the data, or the target's own if that is in another fleet. */
  readonly app: Binding;
  readonly reason: string;
  readonly open: (state: StateContract) => Promise<Outcome<Readable>>;
}

/** Stores a scrubbed backup on the target's machine, and queues its restore. */
export async function replaceData(
  work: StagingCall,
  { target, app, reason, open }: IncomingCopy,
): Promise<Outcome<StagingChange>> {
  const { context, progress } = work;
  const staged = (await builtLast(context.store, target))?.plan;
  if (staged === undefined) return cannot(`${target} has never served.`, `Run idunn up ${target} first.`);
  if (isStaticPlan(staged) || staged.state === null) return cannot(`${target} keeps no data.`, 'Nothing needs a copy.');
  const { backups } = work.drivers.hosts.on(staged.machine);
  if (backups?.write === undefined) return tooOldOrAway(staged.machine);
  const scrubbed = await open(staged.state);
  if (!scrubbed.ok) return scrubbed;
  progress(`Sending the copy to ${target}`);
  const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
  const { location } = backupSettings(target, binding);
  const copy = inTransit(scrubbed.value);
  const file = await backups.write(location, copy.bytes).finally(() => scrubbed.value.destroy());
  if (!file.ok) return file;
  const { changedRows } = await copy.manifest();
  const unscrubbed = whyUnscrubbed(changedRows ?? [], binding ?? { target });
  if (unscrubbed !== null) {
    await backups.remove(target, file.value);
    return refused(unscrubbed);
  }
  // The restore starts nothing while staging is down. The deployment then migrates the data, as production's will.
  const commands = await queue(
    work,
    [
      { kind: 'down', target },
      { kind: 'restore', target, file: file.value },
      { kind: 'up', target, ref: isFromGit(app.source) ? staged.source.commit : null },
    ],
    reason,
  );
  if (!commands.ok) return commands;
  // After a crash the file stays, as an ordinary backup of staging.
  void resultOf(work.parts.engine, commands.value.find(({ kind }) => kind === 'restore')?.transaction ?? '')
    .then(() => backups.remove(target, file.value))
    .catch((err: unknown) => context.log.warn({ err, part: 'backups' }, `${file.value} was not deleted`));
  const leftOut = partsWithData(context.fleet.last.fleet, app.target).map((part) => part.target);
  const notes = [
    ...(changedRows ? changedRowsLines(changedRows) : ['An older Idunn made the copy, and counted no changed rows.']),
    ...(leftOut.length > 0 ? [`Not copied, because the scrub does not reach it: ${leftOut.join(', ')}.`] : []),
    ...boundWebsites(binding ?? {})
      .filter((website) => website.names.length > 0 && !isProtected(website))
      .map(({ key: website, names }) =>
        website === null
          ? `Anybody can visit ${target}. To prevent that, run idunn password set ${target}.`
          : `Anybody can visit ${names[0]}. To prevent that, run idunn password set ${target} --website ${website}.`,
      ),
    ...(app.compose ? ['Redis, and any database that the scrub did not change, start empty.'] : []),
  ];
  return ok({ commands: commands.value, notes, ...(changedRows && { changedRows }) });
}

async function scrubbedBackup(work: StagingWork, state: StateContract): Promise<Outcome<Readable>> {
  const { upper, production, skipped, target } = work;
  const [settings, bindingFile] = [membersOf(work)[0]?.copy, bindingFileOf(work, target)];
  if (settings === undefined || !namesScrub(settings)) {
    const others = 'Or name a command there, as scrub = ["bin/scrub"]. scrub = false copies the data as it is.';
    const reason = `Nothing says how to scrub the data for ${target}, which could then write to real customers.`;
    return cannot(reason, `Add lines like these to ${bindingFile}:\n${EXAMPLE}\n${others}`);
  }
  // Such a staging relies on the scrub of the one above it.
  if (skipped.length > 0 && settings.scrub === false && settings.neutralise.length === 0) {
    const reason = `${target} takes its copies unscrubbed, and this one would skip the scrub of ${skipped.join(', ')}.`;
    return cannot(reason, `Copy one step at a time, or add a scrub to [copy] in ${bindingFile}.`);
  }
  const { container: _, ...scrub } = settings;
  const order = { owner: { target, state }, ...scrub, ...projectScrub(work, target, settings) };
  const scrubbed = await production.scrubbed(upper.target, order);
  if (scrubbed.ok || scrubbed.refusal.code !== 'scrub-failed') return scrubbed;
  const remedy = `${target} keeps its own data. Correct [copy] in ${bindingFile}, and copy again.`;
  return refused({ ...scrubbed.refusal, remedy });
}
