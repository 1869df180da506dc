import type { Preconditions, TargetRecord, TransactionRecord } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/** The catalogue as the disk has it, counted from the durable writes alone. */
interface Catalogue {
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
  const preconditionsById = new Map(ledger.of('answered').map(({ command }) => [command.operationId, command.expect]));
  if ([...preconditionsById.values()].every((expect) => expect === undefined)) return [];
  let catalogue: Catalogue = { stateVersion: 0, generations: {}, accepted: [] };
  let atBackup = catalogue;
  const areMet = ({ generation, stateVersion }: Preconditions, target: string): boolean =>
    stateVersion === catalogue.stateVersion && generation === (catalogue.generations[target] ?? 0);

  /** Applies a durable write to the catalogue. Returns a violation's text if it accepted an outdated command. */
  function applyWrite({ mutations, isRivals }: Extract<Entry, { kind: 'durable' }>): string | null {
    if (isRivals || mutations.every(({ key }) => key.space !== 'catalogue')) return null;
    const operation = mutations.find(({ key, next }) => key.kind === 'operation' && next !== null);
    const expect = operation && preconditionsById.get(operation.key.id);
    const isOutdated = expect !== undefined && !areMet(expect, operation?.next?.['target'] as string);

    const stateVersion = catalogue.stateVersion + 1;
    const desired = mutations.filter(({ key }) => key.kind === 'desired');
    const changed = Object.fromEntries(desired.map(({ key, next }) => [key.id, next === null ? 0 : stateVersion]));
    const accepted = operation === undefined ? catalogue.accepted : [...catalogue.accepted, operation.key.id];
    catalogue = { stateVersion, generations: { ...catalogue.generations, ...changed }, accepted };
    return isOutdated
      ? `${operation?.key.id} was accepted at ${stateVersion}, and expected ${JSON.stringify(expect)}`
      : null;
  }

  function whyRefusalIsWrong({ command }: Extract<Entry, { kind: 'answered' }>): string | null {
    const { operationId, expect } = command;
    if (catalogue.accepted.includes(operationId)) return `${operationId} has run, and is told that nothing was done`;
    const isUnchanged = expect === undefined || ('target' in command && areMet(expect, command.target));
    return isUnchanged ? `${operationId} is told state-changed, and nothing had changed` : null;
  }

  const atAcceptance = ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'backed-up') atBackup = catalogue;
    if (entry.kind === 'restored') catalogue = atBackup;
    const isRefused = entry.kind === 'answered' && entry.code === 'state-changed';
    const detail = entry.kind === 'durable' ? applyWrite(entry) : isRefused ? whyRefusalIsWrong(entry) : null;
    return detail === null ? [] : [{ of: 'I12', atMs: entry.atMs, detail }];
  });
  return [...atAcceptance, ...outdatedSwitches(ledger.entries, (id) => preconditionsById.get(id) !== undefined)];
}

/** A command with preconditions replaces only the release that was live when it was accepted. */
function outdatedSwitches(entries: readonly Entry[], isConditional: (operation: string) => boolean): Violation[] {
  let live: Readonly<Record<string, string | undefined>> = {};
  let atBackup = live;
  const seen = new Map<string, string | undefined>();
  return entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'backed-up') atBackup = live;
    if (entry.kind === 'restored') live = atBackup;
    if (entry.kind !== 'durable' || entry.isRivals) return [];
    const written = (kind: string): unknown => entry.mutations.find(({ key }) => key.kind === kind)?.next;
    const [record, tx] = [written('target') as TargetRecord | null, written('transaction') as TransactionRecord | null];
    if (!record || !tx) return [];
    const [before, after] = [live[record.target], (record.stranded ?? record.admitted)?.release];
    live = { ...live, [record.target]: after };
    if (!isConditional(tx.operation)) return [];
    if (!seen.has(tx.id)) seen.set(tx.id, before);
    if (after === before) return [];
    const wasSeen = seen.get(tx.id) === before;
    seen.set(tx.id, after);
    return wasSeen ? [] : [{ of: 'I12', atMs: entry.atMs, detail: `${tx.operation} replaced a release it never saw` }];
  });
}
