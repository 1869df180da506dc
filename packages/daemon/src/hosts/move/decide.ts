// Decides the steps of a move, and of the way back. Everything here is pure.
import type { TargetRecord } from '@idunn/authority';
import type { RefusalAnswer } from '@idunn/client';
import { MACHINE } from '../machine.ts';
import { FIRST_SCHEMA, type MoveMember, type MoveStep, type ServiceMoveRecord } from './record.ts';

type Members = readonly MoveMember[];

export interface MoveStepSuccess {
  /** The backup that now lies on the step's machine. */
  readonly file?: string;
  readonly notes?: readonly string[];
  /** Where the old machine has reached the new one, or why it has not. */
  readonly entrance?: MoveMember['entrance'];
  readonly unforwarded?: string;
}

export interface MoveStepFailure {
  readonly refusal: RefusalAnswer;
  /** The step's program got the lease before it failed. */
  readonly mayHaveWritten: boolean;
  /** The members that the engine has on the new machine by now. */
  readonly arrived: readonly string[];
  readonly isDestinationDestroyed: boolean;
}

export type MoveStepResult = ({ readonly ok: true } & MoveStepSuccess) | ({ readonly ok: false } & MoveStepFailure);

const stepForEach = (kind: MoveStep['kind'], members: Members, machine: string): MoveStep[] =>
  members.map(({ target }) => ({ kind, target, machine }));
const withData = (members: Members): Members => members.filter(({ hasData }) => hasData);
const servers = (members: Members): Members => members.filter(({ isServer }) => isServer);
const clients = (members: Members): Members => members.filter(({ isServer }) => !isServer);
const stop = (members: Members, machine: string): MoveStep[] => stepForEach('stop', members.toReversed(), machine);

const forwarded = (members: Members): Members => members.filter(({ isForwarded }) => isForwarded);
const sentAhead = (members: Members): Members => members.filter(({ sendsAhead }) => sendsAhead);

const send = (members: Members, source: string, machine: string, kind: MoveStep['kind'] = 'send'): MoveStep[] =>
  source === machine ? [] : members.map(({ target }) => ({ kind, target, machine, source }));

/** Ends the holds, and drops what was sent in vain. `machine` has the app by then. */
const settle = ({ schema, service }: Pick<ServiceMoveRecord, 'schema' | 'service'>, machine: string): MoveStep[] =>
  schema === FIRST_SCHEMA ? [] : [{ kind: 'settle', target: service, machine }];

/**
 * The steps that leave a machine. Data is copied only once its writers have stopped. A client's backup includes a
 * database dump, so the servers stop after their clients. The data of `ahead` is on the other machine already, except
 * for its last changes.
 */
function leave(members: Members, from: string, to: string, ahead: Members = []): MoveStep[] {
  const packed = (group: Members): Members => withData(group).filter((member) => !ahead.includes(member));
  return [
    ...[clients(members), servers(members)].flatMap((group) => [
      ...stop(group, from),
      ...stepForEach('back-up', packed(group), from),
    ]),
    ...stepForEach('snapshot', ahead, from),
    ...send(packed(members), from, to),
    ...send(ahead, from, to, 'send-rest'),
  ];
}

/** The steps that restore and start on a machine. All data is in place before the first client starts. */
const arrive = (members: Members, restored: Members, machine: string): MoveStep[] =>
  [servers, clients].flatMap((group) => [
    ...stepForEach('restore', group(restored), machine),
    ...stepForEach('start', group(members), machine),
  ]);

/**
 * The parts that a recovery leaves down, because an operator took them down. If the app was down too, the recovery is
 * to start all of it. A server always starts, because its clients' restores need it.
 */
export function partsLeftDown(
  { service, members }: Pick<ServiceMoveRecord, 'service' | 'members'>,
  records: readonly Pick<TargetRecord, 'target' | 'down'>[],
  earlier: ServiceMoveRecord | undefined,
): string[] {
  // A failed recovery has stopped every member in the operator's name. So a retry uses that recovery's list instead.
  const isRetry = earlier?.isRecovery === true && earlier.state === 'stuck';
  const stopped = isRetry
    ? earlier.members.flatMap(({ target, staysDown }) => (staysDown ? target : []))
    : records.flatMap(({ target, down }) => (down === undefined || down.actor === 'idunn' ? [] : target));
  if (stopped.includes(service)) return [];
  return clients(members).flatMap(({ target }) => (stopped.includes(target) ? target : []));
}

export function stepsOf(
  move: Pick<ServiceMoveRecord, 'schema' | 'service' | 'members' | 'from' | 'to' | 'isRecovery'>,
): MoveStep[] {
  const { service: target, members, from, to } = move;
  const build = stepForEach('build', members, to);
  const check: MoveStep = { kind: 'check', target, machine: to };
  const bind: MoveStep = { kind: 'bind', target, machine: to };
  if (!move.isRecovery) {
    return [
      ...stepForEach('reach', forwarded(members), from),
      ...build,
      ...send(sentAhead(members), from, to, 'send-ahead'),
      check,
      // A client's open requests may need its providers, so those are held last.
      ...stepForEach('hold', forwarded(members).toReversed(), from),
      ...leave(members, from, to, sentAhead(members)),
      bind,
      ...arrive(members, withData(members), to),
      ...stepForEach('forward', forwarded(members), from),
      { kind: 'tidy', target, machine: from },
      ...settle(move, to),
    ];
  }
  const restored = members.filter(({ backups }) => MACHINE in backups);
  // A database server has no backup of its own. Its clients' backups fill it.
  const empty = servers(members).filter((member) => !restored.includes(member));
  const others = members.filter((member) => !empty.includes(member) && !member.staysDown);
  const start = [...stepForEach('start-empty', empty, to), ...arrive(others, restored, to)];
  return [...build, check, ...send(restored, MACHINE, to), ...stop(members, from), bind, ...start, ...settle(move, to)];
}

function stepsBack(move: ServiceMoveRecord, failure: MoveStepFailure): MoveStep[] {
  const { service: target, members, from, to, steps, position } = move;
  const begun = steps.slice(0, position + 1);
  const membersWithStep = (kind: MoveStep['kind'], among: readonly MoveStep[]): Members =>
    members.filter((member) => among.some((step) => step.kind === kind && step.target === member.target));
  // Before `bind`, the app still belongs to the old machine, so it is enough to start what was stopped.
  // Its start releases the held requests.
  if (membersWithStep('bind', begun).length === 0)
    return [...arrive(membersWithStep('stop', begun), [], from), ...settle(move, from)];

  const started = clients(membersWithStep('start', failure.mayHaveWritten ? begun : begun.slice(0, -1)));
  const arrived = members.filter((member) => failure.arrived.includes(member.target));
  // A client may have acknowledged writes on the new machine, so the data comes back from there (P6).
  const bringsData = started.length > 0 && !failure.isDestinationDestroyed;
  return [
    ...(bringsData ? leave(arrived, to, from) : stop(arrived, to)),
    { kind: 'bind', target, machine: from },
    ...arrive(members, withData(arrived), from),
    ...settle(move, from),
    { kind: 'tidy', target, machine: to },
  ];
}

/** The record to store before the current step runs. */
export function withIntent(move: ServiceMoveRecord, operationId: string, now: string): ServiceMoveRecord {
  const kind = move.steps[move.position]?.kind;
  const takenAt = move.takenAt ?? (kind === 'back-up' || kind === 'snapshot' ? now : null);
  return { ...move, operationId, operations: [...move.operations, operationId], takenAt };
}

/** The record to store after the current step. */
export function withResult(move: ServiceMoveRecord, step: MoveStep, result: MoveStepResult): ServiceMoveRecord {
  if (result.ok) return advanced(withSuccess(move, step, result));
  // The app already serves, so these failures are only notes.
  if (step.kind === 'tidy' || step.kind === 'settle')
    return advanced({ ...move, notes: [...move.notes, `The clean-up failed: ${result.refusal.reason}`] });
  if (step.kind === 'forward')
    return advanced(
      unforwarded(move, step, `The requests of ${step.target} are not forwarded: ${result.refusal.reason}`),
    );
  const needsDestination = move.to === step.machine || move.to === step.source;
  if (move.state === 'returning' && needsDestination && result.isDestinationDestroyed && step.kind !== 'stop')
    return turnedBack(move, result);
  return move.state === 'returning' || move.isRecovery ? givenUp(move, result.refusal) : turnedBack(move, result);
}

function withSuccess(move: ServiceMoveRecord, step: MoveStep, success: MoveStepSuccess): ServiceMoveRecord {
  const { file, entrance, notes = [] } = success;
  if (success.unforwarded !== undefined) return unforwarded(move, step, success.unforwarded);
  const changed = ({ backups, departure }: MoveMember): Partial<MoveMember> => ({
    ...(file !== undefined && { backups: { ...backups, [step.machine]: file }, departure: departure ?? file }),
    ...(entrance && { entrance }),
  });
  const members = move.members.map((one) => (one.target === step.target ? { ...one, ...changed(one) } : one));
  return { ...move, members, notes: [...move.notes, ...notes] };
}

/** Without forwarding, a held request would only fail later. So the member's requests are not held either. */
function unforwarded(move: ServiceMoveRecord, { target }: MoveStep, why: string): ServiceMoveRecord {
  const steps = move.steps.filter(
    (step, at) => at <= move.position || step.target !== target || (step.kind !== 'hold' && step.kind !== 'forward'),
  );
  return { ...move, steps, unforwarded: [...(move.unforwarded ?? []), why] };
}

function turnedBack(move: ServiceMoveRecord, result: MoveStepFailure): ServiceMoveRecord {
  // An interrupted return may have brought back newer data for only some members. So reset every member to the backup
  // with which it left.
  const members = move.members.map((member) =>
    member.departure === null ? member : { ...member, backups: { ...member.backups, [move.from]: member.departure } },
  );
  const hasStarted = move.steps.slice(0, move.position + 1).some(({ kind }) => kind === 'start');
  const lost = `${move.to} was destroyed. If ${move.service} took any write there, that write is LOST.`;
  const notes = result.isDestinationDestroyed && hasStarted ? [lost] : [];
  const steps = [...move.steps.slice(0, move.position + 1), ...stepsBack(move, result)];
  return advanced({ ...move, state: 'returning', members, steps, takenAt: null, notes, failures: [result.refusal] });
}

export const givenUp = (move: ServiceMoveRecord, why: RefusalAnswer): ServiceMoveRecord => ({
  ...move,
  state: 'stuck',
  failures: [...move.failures, why],
});

/** Ends a move that has stopped nothing yet. */
export function calledOff(move: ServiceMoveRecord, actor: string): ServiceMoveRecord {
  const reason = `A command of ${actor} ended the move before anything had stopped.`;
  const why = { code: 'cancelled-by-operator', reason, remedy: 'Run idunn move again when you are ready.' };
  return { ...move, state: 'returned', notes: [], failures: [why] };
}

function advanced(move: ServiceMoveRecord): ServiceMoveRecord {
  const next = { ...move, position: move.position + 1, operationId: null };
  if (next.position < move.steps.length) return next;
  return { ...next, state: move.state === 'moving' ? 'moved' : 'returned' };
}
