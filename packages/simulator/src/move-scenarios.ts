import type { HomeScenario } from './home.ts';
import { NO_FAULTS, type Scenario, scenarioOf } from './scenario.ts';
import { dice } from './seed.ts';
import { BEHAVIOURS } from './world/behaviour.ts';
import type { TargetShape } from './world/sources.ts';

/** A service of a region that is deployed here, and then moves. */
export const moving = (
  shape: TargetShape,
  moves: HomeScenario['moves'],
  more: Omit<HomeScenario, 'target' | 'moves'> = {},
): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { ...shape, region: true } },
  deploys: [{ target: 'app', atMs: 10, behaviour: 'good', revision: 1 }],
  home: { target: 'app', moves, ...more },
});

/** The seed's scenario, with `app` in a region that moves it. It has no restore of the records and no rival fleet. */
export function movingSeed(seed: number): Scenario {
  const { restored: _restored, rival: _rival, ...scenario } = scenarioOf(seed);
  const roll = dice(seed ^ 0x4e61);
  let atMs = 0;
  const moves = Array.from({ length: roll.between(1, 5) }, () => {
    atMs += roll.between(20, 3_000);
    return { atMs, what: roll.pick(['leaves', 'arrives', 'arrives', 'returns'] as const) };
  });
  const home: HomeScenario = {
    target: 'app',
    moves,
    afterBoot: roll.pick(['here', 'arrives', 'elsewhere'] as const),
    behaviour: roll.hits(0.7) ? 'good' : roll.pick(BEHAVIOURS),
  };
  const app = { stores: 1, routed: true, ...scenario.shapes['app'], region: true } as const;
  return { ...scenario, shapes: { ...scenario.shapes, app }, home };
}
