// Publishes what the daemon wants of each service as a signed intent, with the observer's signed verdict on it.

import { type EngineApi, inSlices, type TargetView } from '@idunn/authority';
import type { DeepReadonly, DependencyStatus, GraphAnswer } from '@idunn/client';
import type { ObserverDriver } from '@idunn/drivers';
import type { ServiceIntent } from '@idunn/readiness';

type Graph = DeepReadonly<GraphAnswer>;
type Needs = Partial<Record<'admitted' | 'candidate', readonly DependencyStatus[]>>;

export interface SigningParts {
  readonly engine: Pick<EngineApi, 'target'>;
  readonly link: Pick<ObserverDriver, 'publishIntent' | 'publicKeys'>;
  readonly dependencies: (views: readonly TargetView[]) => Promise<ReadonlyMap<string, Needs>>;
}

function intentOf(view: TargetView, needs: Needs = {}): ServiceIntent {
  const transactions = [view.transaction?.id ?? [], view.queued.map(({ transaction }) => transaction)].flat();
  return {
    target: view.target,
    desired: view.desired,
    replicas: view.replicas?.wanted ?? view.pods?.wanted ?? 1,
    ref: view.asked?.ref ?? null,
    transactions: [...new Set(transactions)],
    expected: view.incarnations.flatMap(({ incarnation, role, activation }) => {
      if (role === 'draining') return [];
      const dependencies = (needs[role] ?? []).map(({ kind, capability, schema, provider }) => ({
        kind,
        capability,
        schema,
        provider,
      }));
      return [{ incarnation, role, activation, dependencies }];
    }),
  };
}

const providersOf = ({ expected }: ServiceIntent): readonly string[] =>
  expected.flatMap(({ dependencies }) => dependencies.flatMap(({ provider }) => provider ?? []));

/** Adds the signed documents to a graph. A service that runs on another member of the region gets none. */
export async function withSignatures({ engine, link, dependencies }: SigningParts, graph: Graph): Promise<Graph> {
  const intents = new Map<string, ReturnType<typeof readIntent>>();
  async function readIntent(target: string) {
    const view = await engine.target(target);
    if (view === null || view.away !== undefined) return null;
    const isSite = view.static !== null && view.down === undefined;
    return { intent: intentOf(view, (await dependencies([view])).get(target)), isSite };
  }

  /** The intents of a service and of all that it needs. */
  async function intentsFrom(subject: string): Promise<readonly ServiceIntent[]> {
    const found: ServiceIntent[] = [];
    const reached = new Set([subject]);
    // The loop also visits the providers that it adds to the set.
    for (const target of reached) {
      if (!intents.has(target)) intents.set(target, readIntent(target));
      const { intent, isSite } = (await intents.get(target)) ?? {};
      // A site has no process, and so never a receipt. The observer calls an unlisted provider unobserved (I10).
      if (intent === undefined || (isSite && target !== subject)) continue;
      found.push(intent);
      for (const provider of providersOf(intent)) reached.add(provider);
    }
    return found;
  }

  async function signedOf(target: string): Promise<Pick<Graph['targets'][number], 'signed'>> {
    const services = await intentsFrom(target);
    if (services.length === 0) return {};
    const { intent, verdict } = await link.publishIntent(target, services);
    if (!verdict.ok) return { signed: { intent, ready: null, incarnations: [], refusal: verdict.refusal } };
    const { envelope: ready, graph: judged } = verdict.value;
    return { signed: { intent, ready, incarnations: judged.incarnations, refusal: null } };
  }

  const names = graph.targets.map(({ target }) => target);
  const signed = await inSlices(names, signedOf);
  const targets = graph.targets.map((node, index) => ({ ...node, ...signed[index] }));
  return { ...graph, targets, publicKeys: link.publicKeys };
}
