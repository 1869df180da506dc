import { refusedCell } from '@idunn/config';
import {
  canonicalJson,
  type HistoryDraft,
  isLasting,
  type Moment,
  type Mutation,
  moment,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
} from '@idunn/kernel';
import { chooseRelease } from '../../decisions/checks/rollback-choice.ts';
import { whyNotHome, whyRestoredElsewhere } from '../../decisions/region/home.ts';
import { chooseFlip, hasNoProcess, OF_PROCESS } from '../../decisions/site/flips.ts';
import { targetOf } from '../../model/replica-name.ts';
import { placesOf } from '../../ports/capabilities.ts';
import type { EngineOptions, FleetPorts } from '../../ports/engine-ports.ts';
import type { OperationRecord } from '../../records/operation.ts';
import { type Preconditions, type WithPreconditions } from '../../records/preconditions.ts';
import { isPastKeeping } from '../../records/receipts.ts';
import { requesterIn } from '../../records/requester.ts';
import { flipsOf, onDuty, QUEUE_LIMIT, servedSite, type TargetRecord } from '../../records/target.ts';
import { isInStages } from '../../records/transaction.ts';
import type { Command, OperationReceipt, Requester } from '../api.ts';
import { type Journal, put, type Versioned } from '../journal.ts';
import { readSwitch } from '../views/find-transaction.ts';
import { type CommandRecords, commandRecords, endsTarget, INSTANCE, partsOf, requestOf } from './command-records.ts';
import { withReplacedDesired } from './desired.ts';
import { conditionsOf, expectLive, whyChanged } from './preconditions.ts';
import { keepReceipt, noReceipt, readReceipts } from './receipts.ts';

/** Maximum attempts before intake refuses a command that keeps conflicting with the engine's own commits. */
export const INTAKE_ATTEMPTS = 32;

export interface IntakeContext {
  readonly ports: FleetPorts;
  readonly options: EngineOptions;
  readonly journal: Journal;
}

export const blankTarget = (target: string, machine: string): TargetRecord => ({
  schema: 'idunn.target/v1',
  target,
  instance: INSTANCE,
  machine,
  admitted: null,
  stranded: null,
  takenBy: null,
  restart: null,
  awaitedBy: null,
  highestEpoch: 0,
  queue: [],
  draining: [],
  retained: [],
});

/**
 * Accepts a command. One compare-and-swap writes its receipt, the desired state, the queue and the transaction, so that
 * no command is lost or doubled.
 */
export async function takeIn(context: IntakeContext, command: Command): Promise<Outcome<OperationReceipt>> {
  const { ports, options, journal } = context;
  const earlier = await journal.read('operation', command.operationId);
  if (earlier !== null && (await journal.read('transaction', earlier.value.transaction)) === null) {
    const reason = `${command.operationId} was run before ${earlier.value.target} was removed, and is not run again.`;
    return refused(refusal('operation-unknown', reason));
  }
  if (earlier !== null) return repeatedCommand(journal, earlier, command);

  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    if (command.expect !== undefined) {
      const answer = await answerIfChanged(journal, command.expect, { ...command, request: requestOf(command) });
      if (answer !== null) return answer;
    }

    const stored = await journal.read('target', command.target);
    if (command.ifGeneration !== undefined && command.ifGeneration !== (stored?.generation ?? 0)) break;
    // Check here whether the service is at home elsewhere. With a current replica, the transaction checks instead.
    const home = stored === null || onDuty(stored.value) === null ? ports.home?.standing(command.target) : undefined;
    const restored = whyRestoredElsewhere(home);
    if (restored !== null && !endsTarget(command)) return refused(restored);
    const notHome = home?.kind === 'elsewhere' && restored === null ? whyNotHome(command.target, home, true) : null;
    if (notHome !== null && command.kind === 'restore' && home?.kind === 'elsewhere' && home.machine !== null) {
      return refused({ ...notHome, remedy: `Copy ${command.file} to ${home.machine}, and run the command there.` });
    }
    if (notHome !== null) return refused(notHome);
    // A running target can be stopped even if its binding is gone.
    if (!options.targets().includes(command.target) && (stored === null || !endsTarget(command))) {
      return refused(refusal('target-not-bound', `No binding of fleet ${options.fleet} names ${command.target}.`));
    }

    const target = stored?.value ?? blankTarget(command.target, ports.machineOf(targetOf(command.target)));
    const closed = await whyQueueClosed(context, target);
    if (closed !== null) return refused(closed);

    const needsProcess = OF_PROCESS.has(command.kind);
    if (needsProcess && servedSite(target) !== null)
      return refused(hasNoProcess(command.target, `idunn ${command.kind}`));
    const hasNothingToRestart = command.kind === 'restart' && onDuty(target) === null && target.move === undefined;
    if (hasNothingToRestart && target.down !== undefined) {
      const remedy = `Run idunn up ${command.target} to start it again.`;
      return refused(refusal('nothing-to-restart', `${target.down.actor} took ${command.target} down.`, { remedy }));
    }
    if (hasNothingToRestart) return refused(refusal('nothing-to-restart', `${command.target} has no live release.`));

    if (command.kind === 'scale' && (stored === null || command.target === options.observerTarget)) {
      const [code, why] =
        stored === null
          ? (['nothing-to-scale', 'never ran'] as const)
          : (['replicas-unsupported', 'is part of Idunn'] as const);
      return refused(refusal(code, `${command.target} ${why}.`));
    }
    const unscalable = command.kind === 'scale' ? refusedCell('replicas', placesOf(ports.on(target.machine))) : null;
    if (unscalable !== null) {
      const reason = `${command.target} is on another machine, ${target.machine}.`;
      return refused(refusal('replicas-unsupported', reason, { remedy: unscalable.wayOut }));
    }

    const receipts = await keepReceipt(journal, command, ports.clock.wallMs());
    if (!receipts.ok) return receipts;
    const noWayBack = command.kind === 'rollback' ? await whyNoWayBack(journal, target, command.to) : null;
    if (noWayBack !== null) return refused(noWayBack);
    const accepted = await accept(context, command, target, { target: stored, receipts: receipts.value });
    if (accepted !== 'conflict') return accepted;
    // The conflict may come from a concurrent copy of this same command. If so, answer with that copy's receipt.
    const meanwhile = await journal.read('operation', command.operationId);
    if (meanwhile !== null) return repeatedCommand(journal, meanwhile, command);
  }
  return refused(refusal('intake-uncertain', `The command ${command.operationId} met ${INTAKE_ATTEMPTS} conflicts.`));
}

/**
 * Returns `null` if the preconditions hold. `state-changed` promises that the command never ran, so this checks for a
 * receipt first.
 */
export async function answerIfChanged(
  journal: Journal,
  expect: Preconditions,
  command: SubmittedRequest & { readonly operationId: string },
): Promise<Outcome<OperationReceipt> | null> {
  const why = await whyChanged(journal, expect, 'desired', targetOf(command.target));
  if (why === null) return null;
  const earlier = await journal.read('operation', command.operationId);
  if (earlier !== null) return repeated(earlier, command);
  const mayHaveRun = isPastKeeping((await readReceipts(journal, command.target)).rings, command.operationId);
  return mayHaveRun ? noReceipt(command.operationId) : refused(why);
}

async function whyQueueClosed(
  { options, journal }: IntakeContext,
  { target, queue }: TargetRecord,
): Promise<Refusal | null> {
  if (queue.length > Math.min(options.queueDepth?.() ?? QUEUE_LIMIT, QUEUE_LIMIT)) {
    return refusal('queue-full', `${queue.length} commands are ahead of this one on ${target}.`);
  }
  // A removal deletes the queue with the target, so nothing may wait behind it (I12).
  const last = queue.length === 0 ? null : await journal.read('transaction', queue.at(-1) ?? '');
  if (last?.value.request.kind !== 'remove') return null;
  return refusal('target-being-removed', `${last.value.id} is removing ${target}.`);
}

const withConsents = (ports: FleetPorts, command: Command): Command => ({
  ...command,
  accept: [...new Set([...(command.accept ?? []), ...(ports.consents?.(targetOf(command.target)) ?? [])])],
});

async function accept(
  context: IntakeContext,
  command: Command,
  target: TargetRecord,
  stored: { readonly target: Versioned<TargetRecord> | null; readonly receipts: readonly Mutation[] },
): Promise<Outcome<OperationReceipt> | 'conflict'> {
  const { ports, journal } = context;
  const now = moment(ports.clock);
  const transaction = ports.ids.fresh('tx');
  const intake = { transaction, machine: target.machine, ahead: await aheadOf(journal, target), now };
  const { operation, history, ...records } = commandRecords(withConsents(ports, command), intake);
  const queued = { ...target, queue: [...target.queue, transaction] };
  const mutations = [
    ...(await withReplacedDesired(journal, command, records.mutations)),
    put('target', command.target, queued, stored.target?.generation ?? 'absent'),
    ...stored.receipts,
    ...(command.expect === undefined ? [] : [expectLive(command.operationId, command.target, target)]),
  ];

  if (command.kind === 'restore' && command.withCode) {
    const code = { target: command.target, transaction, deployment: ports.ids.fresh('tx') };
    mutations.push(put('restore-code', transaction, { schema: 'idunn.restore-code/v1', ...code }));
  }
  const parts = await queueParts(context, command, transaction, now);
  if (!parts.ok) return parts;
  mutations.push(...parts.value.mutations);

  const entries = [...history, ...parts.value.history];
  const result = await journal.commit(mutations, entries, conditionsOf(command, 'desired', command.target));
  switch (result.kind) {
    case 'committed':
      return ok(receiptOf(operation, result.generations[0] ?? result.stateVersion, false));
    case 'conflict':
      return 'conflict';
    case 'unknown':
      return refused(refusal('intake-uncertain', result.because));
  }
}

/**
 * The writes that queue the restores of an app's parts. They share one commit and one receipt with the app's restore
 * (I12). So two such commands have the same order in every queue, and cannot wait for each other.
 */
async function queueParts(
  context: IntakeContext,
  command: Command,
  appTransaction: string,
  now: Moment,
): Promise<Outcome<Pick<CommandRecords, 'mutations' | 'history'>>> {
  const { ports, journal } = context;
  const app = { target: command.target, transaction: appTransaction };
  const group = { schema: 'idunn.restore-group/v1', isReady: false } as const;
  const mutations: Mutation[] = [];
  const history: HistoryDraft[] = [];
  const peers: (typeof app)[] = [];
  for (const { target, file } of partsOf(command)) {
    const stored = await journal.read('target', target);
    const record = stored?.value ?? blankTarget(target, ports.machineOf(target));
    const closed = await whyQueueClosed(context, record);
    if (closed !== null) return refused(closed);
    const transaction = ports.ids.fresh('tx');
    const partCommand = {
      kind: 'restore',
      target,
      file,
      operationId: command.operationId,
      ...requesterIn(command),
      ...(command.accept && { accept: command.accept }),
    } as const;
    const intake = { transaction, machine: record.machine, ahead: [], now };
    const records = commandRecords(withConsents(ports, partCommand), intake);
    mutations.push(
      ...records.mutations.filter(({ key }) => key.kind !== 'operation'),
      put('target', target, { ...record, queue: [...record.queue, transaction] }, stored?.generation ?? 'absent'),
      put('restore-group', transaction, { ...group, target, transaction, role: 'part', peers: [app] }),
    );
    history.push(...records.history);
    peers.push({ target, transaction });
  }
  if (peers.length > 0) mutations.push(put('restore-group', appTransaction, { ...group, ...app, role: 'app', peers }));
  return ok({ mutations, history });
}

/**
 * Why a rollback is refused, or `null`. "The previous release" changes with every admission, so it is ambiguous behind
 * another deployment: the second of two simultaneous rollbacks would bring the bad release back.
 */
async function whyNoWayBack(journal: Journal, target: TargetRecord, to: string | null): Promise<Refusal | null> {
  const [firstInQueue] = target.queue;
  const rolling =
    firstInQueue !== undefined && firstInQueue === target.rollouts?.[0]
      ? await journal.read('transaction', firstInQueue)
      : null;
  // If queued, the rollback would later replace the incumbent that an abort had just saved.
  if (rolling !== null && isInStages(rolling.value)) {
    const remedy = `Run idunn rollout abort ${target.target} to give all traffic back to the old version.`;
    return refusal('rollback-during-rollout', `${target.target} is in the rollout ${firstInQueue}.`, { remedy });
  }

  for (const id of to === null ? target.queue : []) {
    const kind = (await journal.read('transaction', id))?.value.request.kind;
    const hasCode = kind === 'restore' && (await journal.read('restore-code', id)) !== null;
    if (kind !== 'up' && kind !== 'rollback' && !hasCode) continue;
    const remedy =
      `Wait for its outcome, or name the release with --to. To end it and keep the live release, ` +
      `run idunn cancel ${id}, or once its switch has begun, idunn expire ${id}`;
    const reason = `${id} may change which release of ${target.target} is the previous one.`;
    return refusal('rollback-ambiguous', reason, { remedy });
  }
  const chosen = flipsOf(target).length === 0 ? chooseRelease(target, to) : chooseFlip(target, to);
  return chosen.ok ? null : chosen.refusal;
}

async function aheadOf(journal: Journal, target: TargetRecord): Promise<OperationRecord['ahead']> {
  const queued = await Promise.all(target.queue.map((id) => journal.read('transaction', id)));
  return queued
    .filter((stored) => stored !== null)
    .map(({ value }) => ({ transaction: value.id, actor: value.actor, phase: value.state.phase }));
}

/**
 * Reduces an actor to its role. Anyone with access to a socket may repeat a request made there, so user names are only
 * informational.
 */
export const roleOf = (actor: string): string =>
  actor.replace(/^(?:login|user):.*/, 'operator').replace(/^(socket:[^/]+).*/, '$1');

type SubmittedRequest = Requester &
  WithPreconditions & { readonly target: string; readonly request: OperationRecord['request'] };

/** Returns the original receipt if the same requester repeats exactly the same request. Anything else is a conflict. */
export function repeated(
  { value, generation }: Versioned<OperationRecord>,
  submitted: SubmittedRequest,
): Outcome<OperationReceipt> {
  const fingerprint = ({ request, target, actor, tenant, expect }: SubmittedRequest): string => {
    // The record also has the binding's consents, which the requester has not sent.
    const accept = 'accept' in request ? request.accept.filter((consent) => !isLasting(consent)) : [];
    return canonicalJson({ ...request, accept, of: target, by: roleOf(actor), tenant, expect: expect ?? null });
  };
  if (fingerprint(submitted) === fingerprint(value)) return ok(receiptOf(value, generation, true));
  // Do not reveal the name of another tenant's target.
  const where = submitted.tenant === value.tenant ? ` on ${value.target}` : '';
  return refused(refusal('operation-conflict', `The operation ${value.operation} was another request${where}.`));
}

/**
 * Like `repeated`. It also compares `withCode` and `parts`, which have records of their own, and adds what the command
 * has made live since.
 */
async function repeatedCommand(
  journal: Journal,
  earlier: Versioned<OperationRecord>,
  command: Command,
): Promise<Outcome<OperationReceipt>> {
  const receipt = repeated(earlier, { ...command, request: requestOf(command) });
  if (!receipt.ok) return receipt;
  if (command.kind !== 'restore') {
    return ok({ ...receipt.value, ...(await readSwitch(journal, earlier.value.transaction)) });
  }
  const options = [
    ['restore-code', 'code', command.withCode === true],
    ['restore-group', 'parts', partsOf(command).length > 0],
  ] as const;
  for (const [kind, what, isWanted] of options) {
    const hadOption = (await journal.read(kind, earlier.value.transaction)) !== null;
    if (hadOption === isWanted) continue;
    const reason = `The operation ${command.operationId} was a restore ${hadOption ? 'with' : 'without'} its ${what}.`;
    return refused(refusal('operation-conflict', reason));
  }
  return receipt;
}

export const receiptOf = (record: OperationRecord, stateVersion: number, isRepeat: boolean): OperationReceipt => ({
  operationId: record.operation,
  target: targetOf(record.target),
  // Commands that steer a rollout have their own receipt type.
  kind: record.request.kind as OperationReceipt['kind'],
  transaction: record.transaction,
  ahead: record.ahead as OperationReceipt['ahead'],
  repeated: isRepeat,
  stateVersion,
  ...record.result,
});
