// What the steps of a preview do on the machine. Each deployment and removal is an ordinary command of the engine.

import type { Command, Requester } from '@idunn/authority';
import { backupDirectory } from '@idunn/host';
import { type Outcome, ok, refusal, refused, risingId } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { migrationOf } from '../../deploy/forge/migration.ts';
import { projectNotes } from '../../projects/previews.ts';
import { removeCertificates } from '../certificates/removal.ts';
import { resultOf } from '../new-service/add.ts';
import type { GeneratedBinding } from './bindings.ts';
import { copyData, seedData } from './data.ts';
import type { PreviewDeps } from './deps.ts';
import { grant, type PreviewedService, revoke } from './grant.ts';
import type { Effects, PreviewJournal } from './lifecycle.ts';
import { chooseMembers } from './members.ts';
import { branchOf, titleOf } from './names.ts';
import type { PreviewMember, PreviewRecord } from './record.ts';

export interface PreviewWork {
  readonly deps: PreviewDeps;
  readonly journal: PreviewJournal;
  /** Aborts when a later request makes the step useless. */
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
  production(): Promise<Outcome<PreviewedService>>;
  usedPorts(): readonly number[];
}

export function effectsOf(work: PreviewWork): Effects {
  const { deps, signal, progress } = work;
  const withProduction = async <T>(use: (production: PreviewedService) => Promise<Outcome<T>>): Promise<Outcome<T>> => {
    const production = await work.production();
    return production.ok ? use(production.value) : production;
  };
  return {
    newOperationId: () => newOperationId(deps),
    members: (record) =>
      withProduction(({ app, settings }) =>
        chooseMembers(deps, record, { app: app.binding, settings, usedPorts: work.usedPorts() }),
      ),
    fill: (record) => withProduction((production) => fill(work, record, production)),
    deploy: (record, id) => withProduction((production) => deploy(work, record, production, id)),
    seed: ({ name: into, wish: { by } }, begin) =>
      withProduction(async ({ settings: { seed: argv, container } }) => {
        if (argv === undefined) return ok('no seed');
        await begin();
        return whileAwake(deps, into, () => seedData(deps, { into, argv, container, by, signal, progress }));
      }),
    clear: (record) => clear(work, record),
  };
}

const newOperationId = ({ context: { machine } }: PreviewDeps): string => risingId(machine.ids, machine.clock, 'op');

async function whileAwake<T>(
  { parts }: PreviewDeps,
  target: string,
  use: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const woken = await parts.sleep.keepAwake(target);
  // Go on even if the preview did not wake, so that a broken commit can be replaced.
  using _ = woken.ok ? woken.value : null;
  return await use();
}

/**
 * Copies production's data, and starts the preview on production's commit. The branch's migration then runs as it later
 * will in production.
 */
async function fill(work: PreviewWork, record: PreviewRecord, production: PreviewedService) {
  const { deps, signal, progress } = work;
  const { settings, app } = production;
  if (settings.data !== 'copy' || app.binding.state === undefined) return ok(null);
  const generated = await grant(deps, record, production, {});
  if (!generated.ok) return generated;
  const appIndex = generated.value.findIndex(({ member }) => member.target === record.name);
  return whileAwake(deps, record.name, async () => {
    // The parts that the app needs come before it in the list, and must run before its data is restored.
    for (const part of generated.value.slice(0, appIndex)) {
      const live = part.sharesSource ? await deps.parts.engine.target(part.member.from ?? '') : null;
      const started = await up(work, record, part, live?.admitted?.revision ?? null);
      if (!started.ok) return started;
    }

    const { by } = record.wish;
    const copied = await copyData(deps, {
      from: record.service,
      into: record.name,
      settings,
      by,
      signal,
      progress,
      run: (action) => runCommand(work, { ...by, ...action, target: record.name, operationId: newOperationId(deps) }),
    });
    if (!copied.ok) return copied;

    const { commit, takenAt, changedRows } = copied.value;
    const started = await up(work, record, generated.value[appIndex] as GeneratedBinding, commit);
    return started.ok
      ? ok({ takenAt, isScrubbed: settings.scrub !== false || settings.neutralise.length > 0, changedRows })
      : started;
  });
}

async function deploy(work: PreviewWork, record: PreviewRecord, production: PreviewedService, operationId: string) {
  const [{ deps, journal }, { ref, name, wish }] = [work, record];
  // The ref of a pull request may lead to a fork, so its binding admits the one commit that the operator named.
  const pinned = branchOf(ref) === null && { selection: 'pinned-object', commit: wish.commit };
  const generated = await grant(deps, record, production, { ref, ...pinned });
  if (!generated.ok) return generated;
  await journal.write({ notes: notesOn(generated.value) });
  return whileAwake(deps, name, async () => {
    let transaction = '';
    for (const binding of generated.value) {
      const isApp = binding.member.target === name;
      const started = await up(
        work,
        record,
        binding,
        binding.sharesSource ? wish.commit : null,
        isApp ? operationId : null,
      );
      if (!started.ok) return started;
      if (isApp) transaction = started.value;
    }
    const composeNotes = await projectNotes(deps, name, production.settings);
    if (composeNotes.length > 0) await journal.write({ notes: [...notesOn(generated.value), ...composeNotes] });
    return ok(await migrationOf(deps.parts, transaction));
  });
}

function notesOn(generated: readonly GeneratedBinding[]): string[] {
  const variableList = (kind: 'random' | 'missing'): string =>
    [...new Set(generated.flatMap((binding) => binding[kind]))].join(', ');
  return [
    variableList('random') && `These have random values in place of production’s: ${variableList('random')}.`,
    variableList('missing') &&
      `These have no value until you give them one in [previews.environment]: ${variableList('missing')}.`,
  ].filter(Boolean);
}

async function up(
  work: PreviewWork,
  { ref: branch, wish, service }: PreviewRecord,
  { member: { target, from }, bound }: GeneratedBinding,
  ref: string | null,
  operationId: string | null = null,
): Promise<Outcome<string>> {
  const description = ref === null ? `its own ${bound.binding.source.server ?? from}` : `${ref.slice(0, 7)} of ${from}`;
  work.progress(
    bound.binding.source.ref === branch || ref === null
      ? `Deploying ${description}`
      : `Starting the copy on ${description}`,
  );
  const by = { ...wish.by, reason: `the preview of ${titleOf(branch)} of ${service}` };
  const command = { kind: 'up', target, ref, ...by } as const;
  const firstAttempt = await runCommand(work, { ...command, operationId: operationId ?? newOperationId(work.deps) });
  const isForgotten = !firstAttempt.ok && firstAttempt.refusal.code === 'operation-unknown';
  return isForgotten ? runCommand(work, { ...command, operationId: newOperationId(work.deps) }) : firstAttempt;
}

/** Submits a command, and returns its transaction once that has succeeded. */
async function runCommand({ deps, journal, signal }: PreviewWork, command: Command): Promise<Outcome<string>> {
  const [{ parts }, { target, kind, actor, tenant }] = [deps, command];
  if (signal.aborted && (kind === 'up' || kind === 'restore'))
    return refused(refusal('work-aborted', 'A later request for the preview has replaced this one.'));
  const checked = await checkCommand(parts, command, ok('known'));
  const receipt = checked.ok ? await parts.engine.submit(command) : checked;
  if (!receipt.ok) return receipt;

  const { transaction } = receipt.value;
  const cancel = (): void =>
    void parts.engine.submit({ kind: 'cancel', transaction, actor, tenant, operationId: newOperationId(deps) });
  if (kind === 'up') await journal.write({ deployment: { target, transaction } });
  if (kind === 'up' && signal.aborted) cancel();
  else if (kind === 'up') signal.addEventListener('abort', cancel);

  const result = await resultOf(parts.engine, transaction).finally(() => signal.removeEventListener('abort', cancel));
  if (/^(?:admitted|unchanged|done)$/.test(result?.outcome ?? '')) return ok(transaction);
  return refused(result?.refusal ?? refusal('daemon-failed', `${kind} of ${target} ended as ${result?.outcome}.`));
}

async function clear(
  work: PreviewWork,
  { name, wish, progress: { members } }: PreviewRecord,
): Promise<Outcome<unknown>> {
  const { context, drivers } = work.deps;
  work.progress('Removing its services and data');
  const { bindings } = (await context.fleet.read()).fleet;
  const programs = members.filter(({ target }) => bindings.get(target)?.binding.source.server === undefined);
  // Parts that use each other's credentials can be removed only once one of them is down.
  for (const { target } of programs.length > 1 ? programs : []) {
    if ((await work.deps.parts.engine.target(target))?.admitted)
      await runCommand(work, { kind: 'down', target, operationId: newOperationId(work.deps), ...wish.by });
  }

  // The engine refuses to remove a service that another still needs. Retry it in the next round, and give up if a whole
  // round removes nothing.
  for (let remaining = members; remaining.length > 0;) {
    const stillInUse: PreviewMember[] = [];
    for (const member of remaining) {
      const removed = await removeMember(work, member, wish.by);
      if (removed.ok) continue;
      stillInUse.push(member);
      if (removed.refusal.code !== 'provider-in-use' || stillInUse.length === remaining.length) return removed;
    }
    remaining = stillInUse;
  }

  const { certificates } = drivers.hosts.local;
  if (wish.isRemoved) await removeCertificates(context.store, certificates, name, context.machine.name);
  return ok('cleared');
}

async function removeMember(work: PreviewWork, member: PreviewMember, by: Requester): Promise<Outcome<unknown>> {
  const { context, parts } = work.deps;
  const { target } = member;
  const command = { kind: 'remove', target, deleteState: true, operationId: newOperationId(work.deps), ...by } as const;
  const removed = (await parts.engine.target(target)) && (await runCommand(work, command));
  if (removed?.ok === false) return removed;
  await removeTree(backupDirectory(context.directories, { target }));
  return ok(await revoke(work.deps, member, by));
}
