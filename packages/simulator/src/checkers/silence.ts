import type { World } from '../world/world.ts';
import { isCalmBut, isEveryBuildGood } from './calm.ts';
import type { Judged, Violation } from './judged.ts';

/** A silence is an incident after a minute; the link and the incident list each take some seconds more. */
const QUIET_MS = 60_000;
export const SILENCE_TOLD_MS = 75_000;

/**
 * I10: silence is not death. If a target on another machine suffers only link cuts, kills and reboots, every good build
 * is admitted, and every restart and extra launch follows a death. It reads the ledger's `link` entries.
 */
export function silence(judged: Judged): readonly Violation[] {
  const { world, scenario, shapes, deploys, results } = judged;
  const isJudged = isEveryBuildGood(scenario) && isCalmBut(scenario, { spans: ['cuts', 'kills', 'orders', 'reboots'] });
  if (world.ledger.of('link').length === 0 || !isJudged) return [];
  return Object.keys(shapes)
    .filter((target) => shapes[target]?.machine !== undefined)
    .flatMap((target) => {
      const own = <T extends { activation: string }>(deeds: readonly T[]): readonly T[] =>
        deeds.filter(({ activation }) => world.processes.get(activation)?.activation.target === target);
      const deaths = own(world.ledger.of('ended')).filter(({ asked }) => !asked).length;
      const orders = scenario.orders.filter((order) => order.target === target);
      const deployments = deploys.filter((one) => one.target === target).length;
      const asked = deployments + orders.filter(launches).length + restoresOf(judged, target);
      const started = own(world.ledger.of('started')).length;
      const isSpared = deaths > 0 || orders.some(({ kind }) => kind === 'cancel' || kind === 'expire');
      const failed = world.ledger
        .of('told-ended')
        .filter((told) => told.target === target && !isSpared && !['done', 'unchanged'].includes(told.outcome));
      const isOpen = deploys.some((one, at) => one.target === target && results[at] === null);
      const charged = deaths === 0 ? chargesOf(world, target) : 0;
      return [
        ...failed.map(({ transaction, outcome, code }) => `${transaction} was ${outcome} (${code})`),
        ...(isOpen ? ['a deployment never ended'] : []),
        ...(started > asked + deaths ? [`${started} launches for ${asked} commands and ${deaths} deaths`] : []),
        ...(charged > 0 ? [`${charged} restarts were charged, and nothing died`] : []),
        ...untold(judged, target),
      ].map((detail): Violation => ({ of: 'I10', atMs: world.time.nowMs, detail: `${target}: ${detail}` }));
    });
}

const launches = ({ kind }: { readonly kind: string }): boolean => kind === 'restart' || kind === 'rollback';

/**
 * Counts the launches that restores explain. A restore restarts the program, but counts only if it replaced the state.
 */
function restoresOf({ world, scenario }: Judged, target: string): number {
  const ordered = scenario.orders.filter((order) => order.target === target && order.kind === 'restore');
  const done = world.ledger.of('migration').filter((deed) => deed.target === target && deed.step === 'put-back');
  return Math.min(ordered.length, done.length);
}

function chargesOf(world: World, target: string): number {
  const written = world.ledger.of('durable').flatMap(({ mutations }) => mutations);
  const streaks = written.filter(({ key }) => key.kind === 'continuity' && key.id === target);
  return Math.max(0, ...streaks.map(({ next }) => Number(next?.['streak'] ?? 0)));
}

/** A long silence opens an incident and its end closes it. A short one opens none. */
function untold({ world, incidents, scenario }: Judged, target: string): readonly string[] {
  const links = world.ledger.of('link');
  const told = world.ledger.of('told-incident').filter((one) => one.target === target && one.code === 'agent-silent');
  const spans = links.flatMap(({ up, atMs }, at) => (up ? [] : [(links[at + 1]?.atMs ?? world.time.nowMs) - atMs]));
  const longestMs = Math.max(...spans);
  // No incident is required after a crash, because a new daemon measures the silence from its own start. None is
  // required after a stop either, because the target may have nothing left on that machine.
  const stops = scenario.orders.some(({ kind }) => ['down', 'remove', 'cancel'].includes(kind));
  const isOwed = longestMs > SILENCE_TOLD_MS && world.ledger.of('crash').length === 0 && !stops;
  const isOpen = incidents.some(({ subject, code }) => subject === target && code === 'agent-silent');
  return [
    ...(isOwed && told.length === 0 ? [`nobody was told of a silence of ${longestMs} ms`] : []),
    ...(longestMs < QUIET_MS && told.length > 0 ? [`a silence of ${longestMs} ms was an incident`] : []),
    ...(isOpen && links.at(-1)?.up === true ? ['the incident outlived the silence'] : []),
  ];
}
