import type { Preconditions } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import type { Violation } from './judged.ts';

/** The catalogue as the disk has it, counted from the durable writes alone. */
interface Counted {
  readonly stateVersion: number;
  readonly generations: Readonly<Record<string, number>>;
  readonly accepted: readonly string[];
}

/**
 * I12: a command with preconditions is accepted only by a write at which its generation and state version both match.
 * It is refused with `state-changed` only if one of them differs and the command never ran. The check takes the
 * preconditions from the request, not from the operation's record.
 */
export function preconditions({ ledger }: World): readonly Violation[] {
  const asked = new Map(ledger.of('answered').map(({ command }) => [command.operationId, command.expect]));
  if ([...asked.values()].every((expect) => expect === undefined)) return [];
  let now: Counted = { stateVersion: 0, generations: {}, accepted: [] };
  let copied = now;
  const holds = ({ generation, stateVersion }: Preconditions, target: string): boolean =>
    stateVersion === now.stateVersion && generation === (now.generations[target] ?? 0);

  function written({ mutations, isRivals }: Extract<Entry, { kind: 'durable' }>): string | null {
    if (isRivals || mutations.every(({ key }) => key.space !== 'catalogue')) return null;
    const operation = mutations.find(({ key, next }) => key.kind === 'operation' && next !== null);
    const expect = operation && asked.get(operation.key.id);
    const isLate = expect !== undefined && !holds(expect, operation?.next?.['target'] as string);
    const stateVersion = now.stateVersion + 1;
    const desired = mutations.filter(({ key }) => key.kind === 'desired');
    const changed = Object.fromEntries(desired.map(({ key, next }) => [key.id, next === null ? 0 : stateVersion]));
    const accepted = operation === undefined ? now.accepted : [...now.accepted, operation.key.id];
    now = { stateVersion, generations: { ...now.generations, ...changed }, accepted };
    return isLate
      ? `${operation?.key.id} was accepted at ${stateVersion}, and expected ${JSON.stringify(expect)}`
      : null;
  }

  function refused({ command }: Extract<Entry, { kind: 'answered' }>): string | null {
    const { operationId, expect } = command;
    if (now.accepted.includes(operationId)) return `${operationId} has run, and is told that nothing was done`;
    const isUnchanged = expect === undefined || ('target' in command && holds(expect, command.target));
    return isUnchanged ? `${operationId} is told state-changed, and nothing had changed` : null;
  }

  return ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'backed-up') copied = now;
    if (entry.kind === 'restored') now = copied;
    const isRefused = entry.kind === 'answered' && entry.code === 'state-changed';
    const detail = entry.kind === 'durable' ? written(entry) : isRefused ? refused(entry) : null;
    return detail === null ? [] : [{ of: 'I12', atMs: entry.atMs, detail }];
  });
}
