import type { TargetShape } from '../world/sources.ts';
import type { Judged, Violation } from './types.ts';

/**
 * Conflicting targets never run side by side. A new release starts only after its bootstrap providers were Ready, and
 * is routed only after all its providers were. A provider counts from the observer's receipt to its process's end.
 */
export function related({ world, shapes, scenario }: Judged): readonly Violation[] {
  if (Object.values(shapes).every(({ graph }) => graph === undefined)) return [];
  const violations: Violation[] = [];
  const targetOf = (activation: string): string => world.activations.get(activation)?.target ?? '';
  const living = new Set<string>();
  const ready = new Set<string>();
  const admitted = new Set<string>();
  /** By candidate: the providers that were not Ready at any time since its start. */
  const missingProviders = new Map<string, Set<string>>();
  const isReady = (provider: string, atMs: number): boolean =>
    scenario.home?.others?.(atMs)[provider]?.whyNotReady === null || [...ready].some((id) => targetOf(id) === provider);
  const arriving = new Set<string>();
  const conflicts = (a: string, b: string): boolean => shapes[a]?.graph?.conflicts.includes(b) === true;

  for (const entry of world.ledger.entries) {
    const report = (detail: string): void => void violations.push({ of: 'graph', atMs: entry.atMs, detail });
    if (entry.kind === 'told-admitted') admitted.add(entry.incarnation ?? '');
    if (entry.kind === 'move' && entry.step === 'asked') arriving.add(entry.target);
    if (entry.kind === 'move' && ['arrived', 'left'].includes(entry.step)) arriving.delete(entry.target);
    if (entry.kind === 'ended') for (const set of [living, ready]) set.delete(entry.activation);
    if (entry.kind === 'ready') {
      ready.add(entry.activation);
      for (const providers of missingProviders.values()) providers.delete(targetOf(entry.activation));
    }
    if (entry.kind === 'routed') {
      for (const id of entry.activations)
        for (const name of missingProviders.get(id) ?? []) report(`${id} serves without ${name}`);
    }

    if (entry.kind !== 'started') continue;
    const target = targetOf(entry.activation);
    for (const other of [...living].map(targetOf)) {
      if (conflicts(target, other) || conflicts(other, target)) report(`${target} runs beside ${other}`);
    }
    living.add(entry.activation);
    // An admitted release may restart, or arrive from another machine, even if its providers are not Ready (I9).
    if (arriving.has(target) || admitted.has(world.activations.get(entry.activation)?.incarnation ?? '')) continue;
    const unmet = providersOf(shapes[target]).filter(({ provider }) => !isReady(provider, entry.atMs));
    for (const { kind, provider } of unmet) if (kind === 'bootstrap') report(`${target} started before ${provider}`);
    missingProviders.set(entry.activation, new Set(unmet.map(({ provider }) => provider)));
  }
  return violations;
}

const providersOf = (shape: TargetShape | undefined) =>
  (shape?.graph?.dependencies ?? []).flatMap(({ kind, provider }) =>
    provider === null || kind === 'optional' ? [] : [{ kind, provider }],
  );
