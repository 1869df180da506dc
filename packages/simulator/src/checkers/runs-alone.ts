import type { Judged, Violation } from './types.ts';

/** For a target that must run alone, checks that no process starts while another of that target runs. */
export function apart({ world, shapes }: Judged): readonly Violation[] {
  return world.ledger.of('started').flatMap(({ atMs, activation, beside }): Violation[] => {
    const shape = shapes[world.activations.get(activation)?.target ?? ''];
    // Count only this fleet's processes, because it cannot know of another fleet's before that fleet's claim.
    const own = beside.filter((other) => world.fleets.get(other) === world.fleets.get(activation));
    return shape?.alone === true && own.length > 0
      ? [{ of: 'apart', atMs, detail: `${activation} was started beside ${own.join(' and ')}` }]
      : [];
  });
}
