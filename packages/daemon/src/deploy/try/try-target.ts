import { type EngineApi, type Requester, whySourceRevoked } from '@idunn/authority';
import { type ObservedRun, type RefusalAnswer, type TrialObservation, type TryRequest } from '@idunn/client';
import { type AnyPlan, type Binding, isFromGit, isStaticPlan } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { admitBindings } from '../../core/fleet/admit-bindings.ts';

export type TryTarget = (
  request: TryRequest & { readonly by: Requester },
  signal: AbortSignal,
  progress: ReleaseProgress,
) => Promise<Outcome<TrialObservation>>;

const BUILD_LINES = 60;
const EMBEDS = 'A program that embeds Idunn starts only with the live lease.';

/** Plans with the request's recipe, builds, and has the host start the build. It writes no record. */
export function targetTrier(context: DaemonContext, { hosts }: Drivers, engine: EngineApi): TryTarget {
  const { release, tryBuild } = hosts.local;
  return async ({ target, ref, recipe, variables = {}, by, ...asked }, signal, progress) => {
    const admitted = await admitBindings(context, target);
    if (!admitted.ok) return admitted;
    const binding = admitted.value.fleet.bindings.get(target)?.binding;
    const barred = binding && whyNotTried(binding, by, hosts.hasFilesHere(binding.node));
    if (barred) return refused(barred);
    // A trial starts throwaway servers, and a server's plan installs its programs.
    for (const { service } of Object.values(binding?.link ?? {})) {
      const isServer = admitted.value.fleet.bindings.get(service)?.binding.source.server !== undefined;
      const installed = isServer
        ? await release.planAny({ target: service, portsTaken: true, progress }, signal)
        : null;
      if (installed?.ok === false) return installed;
    }
    const order = { target, ...(ref !== null && { ref }), portsTaken: true, trial: { recipe, variables } } as const;
    const planned = await release.planAny({ ...order, progress }, signal);
    if (!planned.ok) return planned;
    const { plan } = planned.value;
    const revoked = whySourceRevoked(engine.releases, plan);
    if (revoked !== null) return refused(revoked);
    return engine.withUnrecordedBuild(target, async (): Promise<Outcome<TrialObservation>> => {
      const lines: string[] = [];
      const sealed = await release.seal(plan, signal, (note) => {
        if (note.waitedMs === undefined && lines.push(note.text) > BUILD_LINES) lines.shift();
        progress(note);
      });
      if (!sealed.ok) return failedBuild(plan, sealed.refusal);
      const build = runOf('build', { exitCode: 0, output: lines.join('\n') });
      if (isStaticPlan(plan)) return ok(observed(plan, [build]));
      if (plan.health.kind === 'idunn' || tryBuild === undefined) {
        return ok(observed(plan, [build, runOf('service', { end: 'not-started', output: EMBEDS })]));
      }
      progress({ step: 'start', text: 'on empty data, without a network' });
      const started = await tryBuild({ ...asked, plan, release: sealed.value.release }, signal);
      if (!started.ok) return started;
      const { madeUp, runs, ...facts } = started.value;
      const placeholders = plan.launch.secrets
        .filter(({ name }) => madeUp.includes(name) && binding?.secret[name]?.generate !== true)
        .flatMap(({ name, variables: names = [name] }) => names)
        .filter((name) => !Object.hasOwn(variables, name));
      return ok({ ...observed(plan, [build, ...runs]), ...facts, placeholders });
    });
  };
}

/**
 * Why a trial is refused. Its request names programs that the daemon's user starts, so it is as powerful as a binding.
 */
export function whyNotTried({ target, node, source, prebuilt, compose }: Binding, by: Requester, isHere: boolean) {
  const not = (because: string, remedy = 'Deploy it with idunn up.'): Refusal =>
    refusal('feature-not-yet-supported', `${target} cannot be tried: ${because}.`, { remedy });
  if (compose !== undefined) return not('it is a Compose project, which each idunn up rehearses on a copy');
  if (!isHere) return not(`it runs on the machine ${node}`, 'Try it in a fleet on your own machine, or run idunn up.');
  if (!isFromGit(source) || prebuilt !== undefined) return not('Idunn does not build it from its sources');
  if (source.selection === 'signed-authorization') return not('its binding allows only signed releases');
  return by.tenant === 'local' ? null : refusal('operator-only', `Only the operator may try ${target}.`);
}

/** Only a step's own failure is a fact about the app. */
function failedBuild(plan: AnyPlan, why: Refusal): Outcome<TrialObservation> {
  const detail = Object(why.detail) as { step?: string; exit?: number; signal?: string; lastLines?: string[] };
  const { step: name, exit: exitCode = null, signal = null, lastLines = [] } = detail;
  if (why.code !== 'step-failed' || name === undefined) return refused(why);
  const run = runOf('build', { name, exitCode, signal, output: [...lastLines, why.reason].join('\n') });
  return ok({ ...observed(plan, [run]), buildFailure: why as RefusalAnswer });
}

const runOf = (kind: ObservedRun['kind'], more: Partial<ObservedRun>): ObservedRun => ({
  kind,
  name: kind,
  end: 'exited',
  exitCode: null,
  signal: null,
  output: '',
  ...more,
});

function observed({ target, source: { commit } }: AnyPlan, runs: ObservedRun[]): TrialObservation {
  const lists = { placeholders: [], listening: [], written: [], lookedUp: [], dialled: [], pages: [], unseen: [] };
  return { schema: 'idunn.observation/v1', target, commit, runs, givenPort: null, askedPort: null, ...lists };
}
