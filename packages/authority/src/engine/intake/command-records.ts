import type { HistoryDraft, Moment, Mutation } from '@idunn/kernel';
import type { MoveRequest } from '../../records/move.ts';
import type { OperationRecord } from '../../records/operation.ts';
import { expectIn, type WithPreconditions } from '../../records/preconditions.ts';
import { askedEntry, requesterIn } from '../../records/requester.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';
import type { Command } from '../api.ts';
import { put } from '../journal.ts';

/** The instance name of the daemon's own machine. */
export const INSTANCE = 'local';

/** The precondition fields of an operation's record, including the generation that results from a successful commit. */
export function preconditionsOf(
  { expect }: WithPreconditions,
  writesDesired: boolean,
): Pick<OperationRecord, 'expect' | 'result'> {
  if (expect === undefined) return {};
  return { expect, result: { generation: writesDesired ? expect.stateVersion + 1 : expect.generation } };
}

export interface CommandRecords {
  readonly operation: OperationRecord;
  /** The operation comes first. */
  readonly mutations: readonly Mutation[];
  readonly history: readonly HistoryDraft[];
}

/** The records of an accepted command, without its position in the queue. */
export function commandRecords(
  command: Command,
  {
    transaction,
    machine,
    ahead,
    now,
  }: Pick<OperationRecord, 'transaction' | 'ahead'> & { machine: string; now: Moment },
): CommandRecords {
  const by = requesterIn(command);
  const request = requestOf(command);
  const tx = newTransaction({
    id: transaction,
    target: command.target,
    instance: INSTANCE,
    machine,
    operation: command.operationId,
    ...by,
    request,
    intakeAt: now,
  });
  // A look changes nothing about what should serve.
  const writesDesired = (command.kind === 'up' && !command.look) || command.kind === 'rollback' || endsTarget(command);
  const operation: OperationRecord = {
    schema: 'idunn.operation/v1',
    operation: command.operationId,
    target: command.target,
    ...by,
    request,
    ...preconditionsOf(command, writesDesired),
    transaction: tx.id,
    ahead,
    at: now,
  };
  const mutations: Mutation[] = [
    put('operation', command.operationId, operation, 'absent'),
    put('transaction', tx.id, tx, 'absent'),
  ];
  if (writesDesired) {
    mutations.push(
      put('desired', command.target, {
        schema: 'idunn.desired/v1',
        target: command.target,
        desired: endsTarget(command) ? 'down' : 'up',
        ref: command.kind === 'up' ? command.ref : null,
        operation: command.operationId,
        ...by,
        at: now,
      }),
    );
  }
  const body = { transaction: tx.id, operation: command.operationId, request, ...expectIn(command) };
  const entry = askedEntry(by, { kind: 'command.accepted', subject: command.target, atMs: now.wallMs, body });
  return { operation, mutations, history: [entry] };
}

export const endsTarget = ({ kind }: { readonly kind: string }): boolean => kind === 'down' || kind === 'remove';

const allowanceOf = ({ allowBreaking }: Extract<Command, { kind: 'up' | 'rollback' }>) =>
  allowBreaking === undefined ? {} : { allowBreaking };

const consentsOf = ({ accept = [] }: Command) => (accept.length === 0 ? {} : { accept });

export function requestOf(
  command: Command,
): Exclude<TransactionRecord['request'], { kind: 'continuity' | 'replicate' } | MoveRequest> {
  switch (command.kind) {
    case 'up':
      return {
        kind: 'up',
        ref: command.ref,
        ...(command.artifacts === undefined ? {} : { artifacts: command.artifacts }),
        ...(command.images === undefined ? {} : { images: command.images }),
        ...(command.promoted === undefined ? {} : { promoted: command.promoted }),
        ...(command.movesWith === undefined ? {} : { movesWith: command.movesWith }),
        ...(command.noCache === undefined ? {} : { noCache: true }),
        ...(command.newState === undefined ? {} : { newState: true }),
        ...(command.withoutUndo === undefined ? {} : { withoutUndo: true }),
        ...(command.upgradeDatabase === undefined ? {} : { upgradeDatabase: true }),
        ...(command.deployAnyway === undefined ? {} : { deployAnyway: true }),
        ...(command.look && { look: true }),
        ...(command.goLive && { goLive: command.goLive }),
        ...(command.split === undefined ? {} : { split: command.split }),
        ...allowanceOf(command),
        ...consentsOf(command),
      };
    case 'rollback':
      return { kind: 'rollback', to: command.to, ...allowanceOf(command), ...consentsOf(command) };
    case 'takeover':
      return { kind: 'takeover', confirm: command.confirm };
    case 'restore':
      return {
        kind: 'restore',
        file: command.file,
        ...(command.keepsDatabase && { keepsDatabase: true }),
        ...(command.fromService !== undefined && { fromService: command.fromService }),
        ...consentsOf(command),
      };
    case 'restart':
      return { kind: 'restart' };
    case 'scale':
      return { kind: 'scale', replicas: command.replicas };
    case 'down':
      return { kind: 'down' };
    case 'remove':
      return {
        kind: 'remove',
        deleteState: command.deleteState,
        ...(command.keepSecrets && { keepSecrets: true }),
        ...consentsOf(command),
      };
  }
}

export const partsOf = (command: Command): NonNullable<Extract<Command, { kind: 'restore' }>['parts']> =>
  command.kind === 'restore' ? (command.parts ?? []) : [];
