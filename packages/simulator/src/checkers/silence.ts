import type { World } from '../world/world.ts';
import { hasNoFaultsBut, isEveryBuildGood } from './allowed-faults.ts';
import type { Judged, Violation } from './types.ts';

/** A machine's silence may open an incident only after this long. */
const QUIET_MS = 60_000;
/** By this time the incident must be open. The link and the incident list each add some seconds. */
export const SILENCE_TOLD_MS = 75_000;

/**
 * I10: silence is not death. If a target on another machine suffers only link cuts, kills and reboots, every good build
 * is admitted, and every restart and extra launch follows a death. It reads the ledger's `link` entries.
 */
export function silence(judged: Judged): readonly Violation[] {
  const { world, scenario, shapes, deploys, results } = judged;
  const isJudged =
    isEveryBuildGood(scenario) && hasNoFaultsBut(scenario, { spans: ['cuts', 'kills', 'orders', 'reboots'] });
  if (world.ledger.of('link').length === 0 || !isJudged) return [];

  return Object.keys(shapes)
    .filter((target) => shapes[target]?.machine !== undefined)
    .flatMap((target) => {
      const ofTarget = <T extends { activation: string }>(worldEvents: readonly T[]): readonly T[] =>
        worldEvents.filter(({ activation }) => world.processes.get(activation)?.activation.target === target);
      const deaths = ofTarget(world.ledger.of('ended')).filter(({ asked }) => !asked).length;
      const orders = scenario.orders.filter((order) => order.target === target);
      const deployments = deploys.filter((deploy) => deploy.target === target).length;
      const asked = deployments + orders.filter(causesLaunch).length + launchesByRestores(judged, target);
      const launchCount = ofTarget(world.ledger.of('started')).length;

      const mayFail = deaths > 0 || orders.some(({ kind }) => kind === 'cancel' || kind === 'expire');
      const failed = world.ledger
        .of('told-ended')
        .filter((ending) => ending.target === target && !mayFail && !['done', 'unchanged'].includes(ending.outcome));
      const isOpen = deploys.some((deploy, index) => deploy.target === target && results[index] === null);
      const charged = deaths === 0 ? longestRestartStreak(world, target) : 0;
      return [
        ...failed.map(({ transaction, outcome, code }) => `${transaction} was ${outcome} (${code})`),
        ...(isOpen ? ['a deployment never ended'] : []),
        ...(launchCount > asked + deaths ? [`${launchCount} launches for ${asked} commands and ${deaths} deaths`] : []),
        ...(charged > 0 ? [`${charged} restarts were charged, and nothing died`] : []),
        ...incidentProblems(judged, target),
      ].map((detail): Violation => ({ of: 'I10', atMs: world.time.nowMs, detail: `${target}: ${detail}` }));
    });
}

const causesLaunch = ({ kind }: { readonly kind: string }): boolean => kind === 'restart' || kind === 'rollback';

/**
 * Counts the launches that restores explain. A restore restarts the program, but counts only if it replaced the state.
 */
function launchesByRestores({ world, scenario }: Judged, target: string): number {
  const ordered = scenario.orders.filter((order) => order.target === target && order.kind === 'restore');
  const done = world.ledger
    .of('migration')
    .filter((worldEvent) => worldEvent.target === target && worldEvent.step === 'put-back');
  return Math.min(ordered.length, done.length);
}

function longestRestartStreak(world: World, target: string): number {
  const written = world.ledger.of('durable').flatMap(({ mutations }) => mutations);
  const streaks = written.filter(({ key }) => key.kind === 'continuity' && key.id === target);
  return Math.max(0, ...streaks.map(({ next }) => Number(next?.['streak'] ?? 0)));
}

/** A long silence opens an incident and its end closes it. A short one opens none. */
function incidentProblems({ world, incidents, scenario }: Judged, target: string): readonly string[] {
  const links = world.ledger.of('link');
  const reports = world.ledger
    .of('told-incident')
    .filter((incident) => incident.target === target && incident.code === 'agent-silent');
  const silencesMs = links.flatMap(({ up, atMs }, index) =>
    up ? [] : [(links[index + 1]?.atMs ?? world.time.nowMs) - atMs],
  );
  const longestMs = Math.max(...silencesMs);
  // No incident is required after a crash, because a new daemon measures the silence from its own start. None is
  // required after a stop either, because the target may have nothing left on that machine.
  const hasStopOrder = scenario.orders.some(({ kind }) => ['down', 'remove', 'cancel'].includes(kind));
  const needsIncident = longestMs > SILENCE_TOLD_MS && world.ledger.of('crash').length === 0 && !hasStopOrder;
  const isOpen = incidents.some(({ subject, code }) => subject === target && code === 'agent-silent');
  return [
    ...(needsIncident && reports.length === 0 ? [`nobody was told of a silence of ${longestMs} ms`] : []),
    ...(longestMs < QUIET_MS && reports.length > 0 ? [`a silence of ${longestMs} ms was an incident`] : []),
    ...(isOpen && links.at(-1)?.up === true ? ['the incident outlived the silence'] : []),
  ];
}
