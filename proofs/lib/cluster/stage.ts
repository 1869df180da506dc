import assert from 'node:assert/strict';
import type { TargetStatus } from '@idunn/client';
import { eventually } from '../../../tests/cluster/lib/admin.ts';
import { enterCluster } from '../../../tests/cluster/lib/enter.ts';
import type { ClusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { isReady, type TestObject, type TestPod, type TestService } from '../../../tests/cluster/lib/namespace.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Proof, ProofRun } from '../proof.ts';
import { withScope } from '../stage.ts';

export type ClusterFindings = Awaited<ReturnType<Proof['run']>>;

const ACTIVATION = 'idunn/activation';
/** Far more than a pod needs to stop. */
const REMOVAL = { limitMs: 60_000, againMs: 500 };

export const inCluster =
  (act: (scope: Scope, run: ProofRun) => Promise<ClusterFindings>): Proof['run'] =>
  async (run) => {
    const missing = await enterCluster();
    if (missing) throw new Error(missing);
    run.note('the cluster is up');
    return withScope((scope) => act(scope, run));
  };

/** Waits for all even if one fails, so that none starts something after its scope has ended. */
export async function together<T extends readonly unknown[] | []>(
  parts: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(parts);
  return Promise.all(parts);
}

export const combined = (parts: readonly ClusterFindings[]): ClusterFindings => ({
  figures: Object.fromEntries(parts.flatMap(({ figures }) => Object.entries(figures))),
  claims: parts.flatMap(({ claims }) => claims),
});

export async function statusOf({ client }: ClusterFleet, target = 'web'): Promise<TargetStatus> {
  const said = await client.status(target);
  return (said.ok ? said.value.targets[0] : undefined) ?? assert.fail(JSON.stringify(said));
}

export const whenHealthy = (fleet: ClusterFleet): Promise<TargetStatus> =>
  eventually(
    () => statusOf(fleet),
    ({ health }) => health === 'healthy',
  );

export const readyPods = async (
  { namespace }: ClusterFleet,
  selector = 'idunn/target=web',
): Promise<readonly TestPod[]> => (await namespace.list<TestPod>(`pods?labelSelector=${selector}`)).filter(isReady);

/** The activation that the target's Service selects. */
export const selectedBy = async ({ namespace }: ClusterFleet, target = 'web'): Promise<string | undefined> =>
  (await namespace.api<TestService>('GET', `services/${target}`)).spec.selector?.[ACTIVATION];

/** The namespace's sets, Secrets and pods that no Service selects, and that do not go away soon after `keptMs`. */
export async function straysOf({ namespace }: ClusterFleet, keptMs = 0): Promise<readonly string[]> {
  async function look(): Promise<readonly string[]> {
    const selectors = (await namespace.list<TestService>('services')).map(({ spec }) =>
      Object.entries(spec.selector ?? {}),
    );
    const isStray = ({ metadata: { labels } }: TestObject): boolean =>
      !selectors.some((pairs) => pairs.length > 0 && pairs.every(([name, value]) => labels?.[name] === value));
    const kinds = ['replicasets', 'statefulsets', 'secrets', 'pods'].map(async (kind) =>
      (await namespace.list(kind)).filter(isStray).map(({ metadata }) => `${kind}/${metadata.name}`),
    );
    return (await Promise.all(kinds)).flat();
  }
  return until(look, ({ length }) => length === 0, { ...REMOVAL, limitMs: keptMs + REMOVAL.limitMs }).catch(look);
}

/** The daemon's calls so far that could change something. */
export const writesOf = async ({ namespace }: ClusterFleet): Promise<readonly string[]> =>
  (await namespace.calls())
    .filter(({ verb }) => !['get', 'list', 'watch'].includes(verb))
    .map(({ verb, requestURI }) => `${verb} ${requestURI}`);
