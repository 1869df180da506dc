// Turns a request into the first record of a move. It changes nothing.
import { flipsOf, lastServed, type Requester } from '@idunn/authority';
import type { ServiceMoveRequest } from '@idunn/client';
import {
  type AnyPlan,
  type BindingDocument,
  commitOfVersion,
  isStaticPlan,
  networkPeersOf,
  pinnedRef,
} from '@idunn/config';
import { manifestAt } from '@idunn/host';
import { asking, messageOf, type Outcome, ok, type Refusal, refusal, refused, unanswered } from '@idunn/kernel';
import { listRecords, readRecord } from '../../core/records.ts';
import { ownDataDeps, questionsOnOwnData } from '../../projects/own-data.ts';
import { MACHINE } from '../machine.ts';
import { scheduleToKeep } from './bindings.ts';
import { findsItsDatabase } from './database.ts';
import { partsLeftDown, stepsOf } from './decide.ts';
import type { ServiceMoveDeps } from './deps.ts';
import { howMembersMove } from './how.ts';
import { leftBehind, peerNotes, questionsOnOutside, scheduleNotes, visitorNotes } from './notes.ts';
import { notMovable } from './obstacles.ts';
import { MOVE_SCHEMA, type MoveMember, type ServiceMoveRecord } from './record.ts';
import { shownName } from './view.ts';

type Surveyed = Readonly<{ member: MoveMember; plan: AnyPlan | null }>;

export async function surveyMove(
  deps: ServiceMoveDeps,
  { service, machine: to, backups, forward, forwardTo, accept }: ServiceMoveRequest & Readonly<{ service: string }>,
  by: Requester,
): Promise<Outcome<ServiceMoveRecord>> {
  const { context, engine, drivers } = deps;
  await context.fleet.read();
  const reading = await context.fleet.readFor(service);
  if (!reading.ok) return reading;
  const { bindings, parts } = reading.value.fleet;
  const app = bindings.get(service)?.binding.part_of;
  if (app !== undefined && parts?.has(app) === true)
    return notMovable(`${service} is a part of ${app}, and moves with it.`, `Run idunn move ${app} ${shownName(to)}.`);

  const surveyed: Surveyed[] = [];
  const records = await listRecords(context.store, 'target', null);
  // A removed project keeps its binding, but has nothing to move.
  const deployed = records.flatMap(({ target }) => bindings.get(target) ?? []);
  // A network does not reach another machine, so the projects that share one move together. A recovery has only the
  // backups of one app.
  const peers = backups ? [] : networkPeersOf(deployed, bindings.get(service)?.binding).map((one) => one.target);
  const withParts = (name: string): string[] => [...(parts?.get(name) ?? []).map((part) => part.target), name];
  for (const target of new Set([...peers, service].flatMap(withParts))) {
    const bound = bindings.get(target);
    if (bound === undefined) return refused(refusal('target-not-bound', `No valid binding names ${target}.`));
    const survey = await surveyMember(deps, bound, backups);
    if (!survey.ok) return survey;
    surveyed.push(survey.value);
  }

  const ordered = providersFirst(surveyed);
  const down = backups ? partsLeftDown({ service, members: ordered }, records, drivers.moves.records.get(service)) : [];
  const [from, plans] = [engine.machineOf(service), surveyed.flatMap(({ plan }) => plan ?? [])];
  // After the loss of a machine, no question may keep the service down.
  const refusedFirst = backups || from === to ? null : await whyAskFirst(deps, { from, to }, plans, accept);
  if (refusedFirst !== null) return refused(refusedFirst);
  const hosts = new Map([from, to].map((machine) => [machine, drivers.hosts.on(machine)]));
  const how = howMembersMove(backups ? [] : plans, hosts, { service, forwards: forward !== 'never' });
  const members = ordered.map(
    (member): MoveMember => ({
      ...member,
      ...how.members.get(member.target),
      ...scheduleToKeep(reading.value.fleet, member.target),
      ...(down.includes(member.target) && { staysDown: true as const }),
    }),
  );

  const desired = await Promise.all(members.map(({ target }) => readRecord(context.store, 'desired', target)));
  const course = { schema: MOVE_SCHEMA, service, from, to, members, isRecovery: backups !== undefined } as const;
  const addresses =
    (await drivers.hosts
      .on(to)
      .certificates?.addresses()
      .catch(() => [])) ?? [];
  return ok({
    ...course,
    by: { reason: `the move to ${shownName(to)}`, ...by },
    since: new Date(context.machine.clock.wallMs()).toISOString(),
    state: 'moving',
    steps: stepsOf(course),
    position: 0,
    operationId: null,
    operations: desired.flatMap((record) => record?.operation ?? []),
    takenAt: null,
    ...(forwardTo !== undefined && { forwardTo }),
    ...(forward === 'required' && { needsForwarding: true as const }),
    ...(how.unforwarded.length > 0 && { unforwarded: how.unforwarded }),
    visitors: visitorNotes(course, plans, addresses),
    notes: course.isRecovery
      ? []
      : [...peerNotes(service, peers), ...how.notes, ...leftBehind(course.from, plans), ...scheduleNotes(members)],
    failures: [],
  });
}

/** Asks about the data that would stay on the old machine. */
async function whyAskFirst(
  { context, drivers, engine }: ServiceMoveDeps,
  course: Pick<ServiceMoveRecord, 'from' | 'to'>,
  plans: readonly AnyPlan[],
  accept: readonly string[] | undefined,
): Promise<Refusal | null> {
  const deps = ownDataDeps(context, drivers.hosts, engine);
  const own = await questionsOnOwnData(
    deps,
    plans.map(({ target }) => target),
  );
  if (!own.ok) return own.refusal;
  const open = unanswered([...questionsOnOutside(course, plans), ...own.value], accept);
  const otherwise = `Copy or mount that on ${shownName(course.to)} first, or make it a volume of the project.`;
  return open.length === 0 ? null : asking('service-not-movable', open, { otherwise });
}

async function surveyMember(
  { context, drivers }: ServiceMoveDeps,
  { binding, document }: BindingDocument,
  backups: ServiceMoveRequest['backups'],
): Promise<Outcome<Surveyed>> {
  const [{ store }, { target }] = [context, binding];
  const backup = backups?.[target];
  const keepsDatabase = await findsItsDatabase(context, binding, backups !== undefined);
  if (!keepsDatabase.ok) return keepsDatabase;
  // Fall back to an earlier attempt's record: if that got as far as the restore, the engine forgot the live release.
  const earlier = drivers.moves.records
    .get(binding.part_of ?? target)
    ?.members.find((candidate) => candidate.target === target);
  const record = await readRecord(store, 'target', target);
  const served = record && (lastServed(record) ?? flipsOf(record)[0] ?? earlier?.live);
  const plan = (served && (await readRecord(store, 'plan', served.plan))?.plan) ?? null;
  const member: MoveMember = {
    target,
    bindingFile: document.file,
    isServer: binding.source.server !== undefined,
    hasData: plan === null ? binding.state !== undefined : !isStaticPlan(plan) && plan.state !== null,
    keepsDatabase: keepsDatabase.value,
    departure: null,
    ref: plan && pinnedRef(plan),
    live: served ? { plan: served.plan, release: served.release } : null,
    backups: backup === undefined ? {} : { [MACHINE]: backup },
  };
  if (backup === undefined || member.isServer || plan !== null) return ok({ member, plan });
  try {
    const commit = commitOfVersion((await manifestAt(backup)).revision);
    return ok({ member: { ...member, ref: commit }, plan });
  } catch (error) {
    return refused(refusal('backup-unreadable', `${backup} cannot be read: ${messageOf(error)}.`));
  }
}

function providersFirst(surveyed: readonly Surveyed[]): MoveMember[] {
  const seen = new Set<Surveyed>();
  function withProviders(entry: Surveyed): MoveMember[] {
    if (seen.has(entry)) return [];
    seen.add(entry);
    const needs = entry.plan === null || isStaticPlan(entry.plan) ? [] : (entry.plan.graph?.dependencies ?? []);
    const providers = needs.flatMap(({ kind, provider }) => (kind === 'optional' ? [] : [provider]));
    return [...surveyed.filter(({ member }) => providers.includes(member.target)).flatMap(withProviders), entry.member];
  }
  return [...surveyed.filter(({ member }) => member.isServer), ...surveyed].flatMap(withProviders);
}
