import { moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isMove, type MoveRequest } from '../../records/move.ts';
import { askedEntry } from '../../records/requester.ts';
import {
  type DesiredRecord,
  MOVE_ROOM,
  QUEUE_LIMIT,
  releaseUp,
  servedSite,
  type TargetRecord,
} from '../../records/target.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';
import { INTAKE_ATTEMPTS, type IntakeContext } from '../intake/intake.ts';
import { put, type Versioned } from '../journal.ts';

export const REGION = { actor: 'region', tenant: 'local' } as const;

/**
 * Stores a move and returns its transaction id, or `null` for a departure with nothing to stop. A move needs no
 * receipt, because the region repeats any request that it still needs. A move is queued ahead of commands that have not
 * started.
 */
export async function takeInMove(
  context: IntakeContext,
  name: string,
  request: MoveRequest,
): Promise<Outcome<string | null>> {
  const { journal } = context;
  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const stored = await journal.read('target', name);
    if (stored === null) {
      return request.kind === 'leave' ? ok(null) : refused(refusal('release-missing', `${name} was not prepared.`));
    }
    if (request.kind === 'leave' && isAtRest(stored.value) && stored.value.cut === undefined) return ok(null);

    const read = await Promise.all(stored.value.queue.map((id) => journal.read('transaction', id)));
    const queue = read.flatMap((tx) => tx?.value ?? []);
    const newest = queue.find(({ id }) => id === stored.value.move);
    if (newest !== undefined && isSameMove(newest.request, request)) return ok(newest.id);

    const ahead = queue.slice(0, queue.findLastIndex(keepsItsPlace) + 1);
    const removal = ahead.find((tx) => tx.request.kind === 'remove');
    if (removal !== undefined) return refused(refusal('target-being-removed', `${removal.id} is removing ${name}.`));
    if (queue.length > QUEUE_LIMIT + MOVE_ROOM) {
      return refused(refusal('queue-full', `${queue.length} commands and moves are ahead on ${name}.`));
    }
    const accepted = await accept(context, stored, ahead.length, request);
    if (accepted !== 'conflict') return accepted;
  }
  return refused(refusal('intake-uncertain', `The ${request.kind} of ${name} met ${INTAKE_ATTEMPTS} conflicts.`));
}

const isAtRest = (target: TargetRecord): boolean =>
  (releaseUp(target) ?? servedSite(target)) === null &&
  target.restart === null &&
  target.queue.length + target.draining.length === 0;

const keepsItsPlace = ({ request, state: { phase } }: TransactionRecord): boolean =>
  isMove(request) || (phase !== 'queued' && phase !== 'planned');

function isSameMove(queued: TransactionRecord['request'], requested: MoveRequest): boolean {
  if (queued.kind !== 'arrive' || requested.kind !== 'arrive') return queued.kind === requested.kind;
  return queued.stamp === requested.stamp && queued.subject.incarnation === requested.subject.incarnation;
}

async function accept(
  { ports, journal }: IntakeContext,
  { value: record, generation }: Versioned<TargetRecord>,
  index: number,
  request: MoveRequest,
): Promise<Outcome<string> | 'conflict'> {
  const { target, instance, machine } = record;
  const at = moment(ports.clock);
  const id = ports.ids.fresh('tx');
  const tx: TransactionRecord = {
    ...newTransaction({ id, target, instance, machine, operation: id, ...REGION, request, intakeAt: at }),
    state: request.kind === 'arrive' ? { phase: 'planned', plan: request.subject.plan } : { phase: 'planned' },
  };
  const intent = { desired: request.kind === 'arrive' ? 'up' : 'down', ref: null, operation: id } as const;
  const desired: DesiredRecord = { schema: 'idunn.desired/v1', target, ...intent, ...REGION, at };
  const summary = request.kind === 'arrive' ? { kind: request.kind, stamp: request.stamp } : request;
  const body = { transaction: id, operation: id, request: summary };
  const result = await journal.commit(
    [
      put('transaction', id, tx, 'absent'),
      put('target', target, { ...record, queue: record.queue.toSpliced(index, 0, id), move: id }, generation),
      put('desired', target, desired),
    ],
    [askedEntry(REGION, { kind: 'command.accepted', subject: target, atMs: at.wallMs, body })],
  );
  if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
  return result.kind === 'conflict' ? 'conflict' : ok(id);
}
