import type { Entry } from '../world/ledger.ts';
import { revisionOf, type TargetShape } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { Checked, Judged, Violation } from './types.ts';

/** A rule receives a target's ledger entries in order. For each entry it returns a violation's text, or `undefined`. */
type Rule = (world: World, shape: TargetShape) => (entry: Entry) => string | undefined;

/** Two builds use the files at once only if both plans permit it, and only in WAL mode. */
const permitted: Rule = (world, shape) => (entry) => {
  if (entry.kind !== 'started' || world.processes.get(entry.activation)?.sharesFiles !== true) return undefined;
  const other = entry.beside.find((id) => shape.shared?.hasJournal || !world.processes.get(id)?.sharesFiles);
  return other && `${entry.activation} was started beside ${other}, which may not share its files`;
};

/** After a breaking change, no process that ran before it writes. */
const unbroken: Rule = (world, shape) => {
  const [started, brokenBy] = [new Set<string>(), new Map<string, string>()];
  const isBreaking = (shape.postgres ?? shape.shared)?.changes === 'breaking';
  return (entry) => {
    if (entry.kind === 'started') started.add(entry.activation);
    if (entry.kind === 'altered' && isBreaking) {
      for (const id of started) if (id !== entry.role.of) brokenBy.set(id, entry.role.of);
    }
    if (entry.kind !== 'write' || !brokenBy.has(entry.activation)) return undefined;
    const revision = revisionOf(world.processes.get(entry.activation)?.ref ?? '');
    return `${entry.activation} of revision ${revision} wrote after the migration by ${brokenBy.get(entry.activation)}`;
  };
};

/** A worker starts only after the one before it is gone, and nothing of a retired build writes. */
const provenGone: Rule = (world) => {
  const [workers, retired] = [new Set<string>(), new Set<string>()];
  return (entry) => {
    if (entry.kind === 'retired') retired.add(entry.activation);
    if (entry.kind === 'emptied') workers.delete(entry.activation);
    if (entry.kind === 'write' && retired.has(entry.activation))
      return `${entry.activation} wrote after its retirement`;
    if (entry.kind !== 'forked' || world.processes.get(entry.activation)?.worker === null) return undefined;
    const [other] = workers;
    workers.add(entry.activation);
    return other && `the worker of ${entry.activation} began beside that of ${other}`;
  };
};

/** Idunn restores by itself only a backup that was taken with nothing running, and after which no client wrote. */
const nothingDropped: Rule = () => {
  const [living, outdatedBackups, quietBackups] = [new Set<string>(), new Set<string>(), new Set<string>()];
  return (entry) => {
    if (entry.kind === 'started') living.add(entry.activation);
    if (entry.kind === 'ended') living.delete(entry.activation);
    if (entry.kind === 'acked') for (const file of quietBackups) outdatedBackups.add(file);
    if (entry.kind !== 'migration') return undefined;
    if (entry.step === 'backed-up') (living.size > 0 ? outdatedBackups : quietBackups).add(entry.file);
    const isLossy = entry.step === 'put-back' && !entry.asked && outdatedBackups.has(entry.file);
    return isLossy ? 'a restore that nobody asked for dropped writes' : undefined;
  };
};

const RULES: readonly (readonly [Checked, Rule])[] = [
  ['I1', permitted],
  ['I1', unbroken],
  ['I1', provenGone],
  ['I12', nothingDropped],
];

/** Checks the parts of I1 and I12 that still apply to a target with shared writers. */
export const sharedFiles = ({ world, shapes }: Pick<Judged, 'world' | 'shapes'>): readonly Violation[] =>
  Object.entries(shapes).flatMap(([target, shape]) => {
    if (shape.shared === undefined) return [];
    const rules = RULES.map(([of, rule]) => ({ of, take: rule(world, shape) }));
    const concernsTarget = (entry: Entry): boolean =>
      'target' in entry
        ? entry.target === target
        : 'activation' in entry && world.activations.get(entry.activation ?? '')?.target === target;
    return world.ledger.entries.filter(concernsTarget).flatMap((entry) =>
      rules.flatMap(({ of, take }) => {
        const detail = take(entry);
        return detail === undefined ? [] : [{ of, atMs: entry.atMs, detail }];
      }),
    );
  });
