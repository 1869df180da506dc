import type { EngineApi, StaticView, TargetView } from '@idunn/authority';
import type { DeepReadonly, DependencyStatus, GraphAnswer } from '@idunn/client';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { bindProvider } from '@idunn/readiness';
import type { PlannedDependency, ReleasePort } from '@idunn/release';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import { readRecord } from '../records.ts';
import { admittedNodes, admittedNodesOf, isDown, nodeAt, type PlannedNode } from './admitted.ts';
import { declarations, resolveWith } from './graph.ts';

const isServed = ({ directory, linked, served }: StaticView): boolean =>
  linked.directory === directory && (served ?? linked).directory === directory;

const isReady = ({ present, ready }: TargetView['incarnations'][number]): boolean =>
  present?.fresh === true && ready !== null;

type Shown = DeepReadonly<GraphAnswer['targets'][number]>;

export interface GraphViews {
  /** The graph of a target, of `profile:NAME` or of the fleet, with all dependencies. */
  view(subject: string | null, signal: AbortSignal): Promise<Outcome<DeepReadonly<GraphAnswer>>>;
  /** By target: the dependencies of its admitted release, or else of its candidate. */
  dependencies(views: readonly TargetView[]): Promise<ReadonlyMap<string, readonly DependencyStatus[]>>;
}

const NOTHING: Omit<PlannedNode, 'target' | 'address'> = {
  capabilities: [],
  dependencies: [],
  after: [],
  before: [],
  conflicts: [],
};

export function graphViews({ fleet, store }: DaemonContext, release: ReleasePort, engine: EngineApi): GraphViews {
  async function statusOf(need: PlannedDependency): Promise<DependencyStatus> {
    const { kind, capability, schema, provider, address = null } = need;
    const because = await (engine.whyNotReady?.(need) ?? 'it cannot be looked at');
    return { kind, capability, schema, provider, address, ready: because === null, because };
  }

  /** The release that a transaction is deploying, which may be waiting for its dependencies. */
  async function coming(transaction: string | undefined): Promise<PlannedNode | null> {
    const state = transaction === undefined ? undefined : (await readRecord(store, 'transaction', transaction))?.state;
    const plan = state && ('subject' in state && state.subject ? state.subject.plan : 'plan' in state && state.plan);
    return typeof plan === 'string' ? nodeAt(store, plan) : null;
  }

  return {
    async dependencies(views) {
      const nodes = await admittedNodesOf(
        store,
        views.map(({ target }) => target),
      );
      const arriving = views.filter(({ target, transaction }) => transaction !== null && !nodes.has(target));
      const first = await Promise.all(arriving.map(({ transaction }) => coming(transaction?.id)));
      const needing = [...nodes.values(), ...first].flatMap((node) => (node?.dependencies.length ? node : []));
      const found = needing.map(
        async (one) => [one.target, await Promise.all(one.dependencies.map(statusOf))] as const,
      );
      return new Map(await Promise.all(found));
    },

    async view(subject, signal) {
      const { fleet: now, targets: bound } = await fleet.read();
      const admitted = await admittedNodes(store);
      const all = [...new Set([...bound, ...admitted.keys()])].filter((target) => target !== OBSERVER_TARGET);
      const roots = subject === null ? all : rootsOf(subject, now.profiles, all);
      if ('code' in roots) return refused(roots);
      const plain = all.filter((target) => now.bindings.get(target)?.binding.external_capability.length === 0);
      const declare = declarations(
        now,
        release,
        plain.map((target) => ({ target, ref: null })),
        signal,
      );

      async function fromSource(target: string) {
        const declared = await declare(target);
        if (!declared.ok) return { ...NOTHING, refusal: declared.refusal };
        const chosen = declared.value.dependencies.map(({ candidates, ...need }) => {
          const provider = bindProvider(target, { ...need, candidates }, admitted);
          return { ...need, provider: provider.ok ? provider.value : null, why: provider.ok ? null : provider.refusal };
        });
        const dependencies = [...chosen, ...(declared.value.external ?? [])];
        return { ...declared.value, dependencies, refusal: chosen.find(({ why }) => why !== null)?.why ?? null };
      }

      const targets: Shown[] = [];
      const reached = new Set(roots);
      for (const target of reached) {
        const view = await engine.target(target);
        const next = await coming(view?.transaction?.id);
        const known = next ?? admitted.get(target);
        const node = known === undefined ? await fromSource(target) : { ...known, refusal: null };
        const dependencies = await Promise.all(node.dependencies.map(statusOf));
        for (const { provider } of dependencies) if (provider !== null) reached.add(provider);
        const serving = view?.incarnations.filter(({ role }) => role === 'admitted') ?? [];
        const site = view?.static ?? null;
        const { capabilities, after, before, conflicts } = node;
        targets.push({
          target,
          desired: view?.desired ?? 'down',
          expected: serving[0]?.expected.revision ?? site?.revision ?? null,
          ready: site === null ? serving.some(isReady) : isServed(site),
          phase: view?.transaction?.phase ?? null,
          from: next === null ? (known === undefined ? 'source' : 'admitted') : 'transaction',
          capabilities,
          dependencies,
          after,
          before,
          conflicts,
          refusal: node.refusal,
          blockedBy: [
            ...dependencies
              .filter((one) => !one.ready && one.kind !== 'optional')
              .map((one) => one.provider ?? one.capability),
            ...[...admitted.values()]
              .filter((other) => conflicts.includes(other.target) || other.conflicts.includes(target))
              .map((other) => other.target),
          ],
        });
      }
      const lacking = targets.filter(
        ({ target, from }) => from === 'source' && subject !== null && roots.includes(target),
      );
      const order = await resolveWith(
        declare,
        lacking.map(({ target }) => target),
        admitted,
        (target) => isDown(store, target),
      );
      return ok({
        schema: 'idunn.graph/v1',
        fleet: now.id,
        targets,
        refusal: order.ok ? null : order.refusal,
      });
    },
  };
}

function rootsOf(
  subject: string,
  profiles: Readonly<Record<string, readonly string[]>>,
  all: readonly string[],
): readonly string[] | Refusal {
  const [, profile] = /^profile:(.*)$/.exec(subject) ?? [];
  if (profile === undefined) {
    return all.includes(subject) ? [subject] : refusal('target-unknown', `The fleet has no service ${subject}.`);
  }
  const known = Object.keys(profiles).join(', ') || 'none';
  const unknown = refusal('profile-unknown', `The fleet has no profile ${profile}; it has: ${known}.`);
  return (Object.hasOwn(profiles, profile) ? profiles[profile] : undefined) ?? unknown;
}
