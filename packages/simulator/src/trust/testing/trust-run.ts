import type { EnginePorts, TransactionRecord } from '@idunn/authority';
import type { NamedPolicy, RolloutPolicy } from '@idunn/config';
import { type Evidence, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { Scenario } from '../../scenario.ts';
import { type Broken, type Report, Simulation } from '../../simulation.ts';
import { commitOf, digestOf, refOf } from '../../world/sources.ts';
import type { World } from '../../world/world.ts';

/** An effect that was decided before the file changed may take this long to happen. */
const UNDER_WAY_MS = 10;
const REFS = ['good/1', 'good/2'];

/** What the policy file of `app` says from a time on. Before the first edit it trusts every build. */
export type Edit = { readonly atMs: number } & (
  | { readonly distrusts: readonly string[]; readonly lapsed: 'keep' | 'stop' }
  | { readonly unreadable: 'policy' | 'root' }
);

export interface TrustReport extends Report {
  /** What any checker found, the one of trust included. */
  readonly broken: readonly string[];
  readonly incidents: readonly string[];
  /** The refs of the programs that live in the end. */
  readonly living: readonly string[];
}

/** The fake lists commits as `sources`. */
function policyOf(edit: Edit | undefined, rollout?: RolloutPolicy): Evidence<NamedPolicy> {
  if (edit !== undefined && 'unreadable' in edit && edit.unreadable === 'policy') return unknown('line 3 has a fault.');
  const { distrusts = [], lapsed = 'stop' } = edit !== undefined && 'lapsed' in edit ? edit : {};
  const sources = REFS.filter((ref) => !distrusts.includes(ref)).map((ref) => commitOf('app', ref));
  const root = edit !== undefined && 'unreadable' in edit ? { trusted_root: '/gone' } : {};
  const digest = digestOf(JSON.stringify(edit ?? null));
  return seen({ name: 'app', digest, trust: { sources, lapsed, ...root }, ...(rollout && { rollout }) });
}

const judge: NonNullable<EnginePorts['trust']>['judge'] = async (policy, { source }) => {
  if (policy?.trust?.trusted_root !== undefined) return refused(refusal('trust-unjudged', 'The root is gone.'));
  const isListed = policy?.trust?.sources?.includes(source.commit) ?? true;
  return isListed ? ok({ source: source.commit }) : refused(refusal('source-untrusted', 'It is not listed.'));
};

/** Runs a scenario of the target `app` under a policy that is edited. `variant.ports` gets the policy's ports too. */
export async function runTrust(scenario: Scenario, edits: readonly Edit[], variant: Broken = {}): Promise<TrustReport> {
  let current: Edit | undefined;
  let listeners = new Set<(targets: readonly string[]) => void>();
  const ports: Broken['ports'] = (given) => {
    const own: typeof listeners = new Set();
    listeners = own;
    const policies: EnginePorts['policies'] = {
      read: async () => policyOf(current, scenario.shapes['app']?.rollout),
      subscribe(listener) {
        // By the engine's timers, so that a dead engine hears nothing.
        const told = (targets: readonly string[]) => void given.timers.after(1, () => listener(targets));
        own.add(told);
        return () => void own.delete(told);
      },
    };
    const all = { ...given, policies, trust: { judge } };
    return variant.ports?.(all) ?? all;
  };
  const simulation = new Simulation(scenario, { ...variant, ports });
  const { time, world } = simulation;
  const made = edits.map((edit) => ({ ...edit, atMs: time.nowMs + edit.atMs }));
  for (const edit of made) {
    time.after(edit.atMs - time.nowMs, () => {
      current = edit;
      for (const listener of listeners) listener(['app']);
    });
  }
  const report = await simulation.run();
  const incidents = simulation.engine?.incidents().map(({ code }) => code) ?? [];
  const living = [...world.processes.values()].filter(({ alive }) => alive).map(({ ref }) => ref);
  // I6's checker knows no policy. Only the very refusal that an edit has for that build is excused.
  const excused = new Set(
    scenario.deploys.flatMap(({ behaviour, revision }, index) =>
      edits
        .filter((edit) => refuses(edit, refOf(behaviour, revision)))
        .map((edit) => `${report.results[index]?.outcome} (${codeOf(edit, 'source-untrusted')})`)
        .map((ended) => `I6: deploy ${index} of app ended ${ended} for a death of Idunn`),
    ),
  );
  // The general checkers know one process for each target.
  const isSingle = scenario.shapes['app']?.replicas === undefined;
  const general = report.violations.filter(({ of }) => isSingle || of === 'fault' || of === 'ends');
  const broken = [
    ...general.map(({ of, detail }) => `${of}: ${detail}`).filter((one) => !excused.has(one)),
    ...whileInForce(world, made),
    ...inTheEnd(made.at(-1), living, incidents),
  ];
  return { ...report, broken, incidents, living };
}

const codeOf = (edit: Edit, ofLapse: string): string =>
  'lapsed' in edit ? ofLapse : edit.unreadable === 'root' ? 'trust-unjudged' : 'policy-unreadable';
const refuses = (edit: Edit, ref: string): boolean => 'unreadable' in edit || edit.distrusts.includes(ref);
const stops = (edit: Edit, ref: string): boolean => 'lapsed' in edit && edit.lapsed === 'stop' && refuses(edit, ref);

/** No handover of a deployment begins without a pass, nothing starts under `stop`, and only `stop` takes down. */
function whileInForce({ ledger, processes }: World, edits: readonly Edit[]): string[] {
  const found: string[] = [];
  const begun = new Set<string>();
  for (const entry of ledger.entries) {
    const [before, edit] = [UNDER_WAY_MS, 0].map((agoMs) => edits.findLast(({ atMs }) => atMs <= entry.atMs - agoMs));
    const settled = before === edit ? edit : undefined;
    const bars = (rule: typeof stops, id: string): boolean =>
      settled !== undefined && rule(settled, processes.get(id)?.ref ?? '');
    if (entry.kind === 'started' && bars(stops, entry.activation)) found.push(`started: ${entry.activation}`);
    if (entry.kind !== 'durable') continue;
    const tx = entry.mutations.find(({ key }) => key.kind === 'transaction')?.next as TransactionRecord | undefined;
    if (
      tx?.state.phase === 'stopping' &&
      !edits.some((one) => one.atMs <= entry.atMs && REFS.some((ref) => stops(one, ref)))
    ) {
      found.push(`stopped: ${tx.id}`);
    }
    if (tx?.state.phase !== 'incumbent-fenced' || begun.has(tx.id)) continue;
    begun.add(tx.id);
    const isDeployment = tx.request.kind === 'up' || tx.request.kind === 'rollback';
    if (isDeployment && bars(refuses, tx.state.passage.successor.launch.id)) found.push(`granted: ${tx.id}`);
  }
  return found;
}

/** What must stop has stopped, and what runs without a pass has its incident. */
function inTheEnd(edit: Edit | undefined, living: readonly string[], incidents: readonly string[]): string[] {
  if (edit === undefined) return [];
  const code = codeOf(edit, 'trust-lapsed');
  return living.flatMap((ref) => {
    if (stops(edit, ref)) return [`runs on: ${ref}`];
    return refuses(edit, ref) && !incidents.includes(code) ? [`untold: ${ref}`] : [];
  });
}
