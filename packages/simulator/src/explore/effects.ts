// Classifies the effects in progress, so that the explorer tries only those orders of them that can matter.

import type { Memory } from '@idunn/authority';
import type { State } from './state.ts';

/** An effect that a run, or continuity, has in progress. */
export interface UnderWay {
  readonly run: string | null;
  readonly key: string;
}
/** Effects that are independent of everything else. They run first, which loses no behaviour. */
const INDEPENDENT_EFFECTS =
  /^(?:plan|materialize|seal|rehearse|mint|(?:stage|hold|release)-route|retire|diagnosis|publish-expected)(?: |$)/;

/** Effects on a program that nothing else involves yet. Only the program's own moves are interleaved with them. */
const SINGLE_PROGRAM_EFFECTS = /^(?:start|publish-activation|observe-process|demote|withdraw-expected|open-requests) /;

export const isAlone = ({ key }: UnderWay): boolean => INDEPENDENT_EFFECTS.test(key);
export const isOwn = ({ key }: UnderWay): boolean => SINGLE_PROGRAM_EFFECTS.test(key);

/** The effects that may complete now. Opening a channel waits while the program starts. */
export function underWay({ world }: State, { lanes: runs, vigil: restarts }: Memory): readonly UnderWay[] {
  const inProgress = [
    ...Object.entries(runs).flatMap(([run, { running }]) => running.map(([key]) => ({ run, key }))),
    ...restarts.running.map(([key]) => ({ run: null, key })),
  ];
  return inProgress.filter(({ key }) => {
    const program = key.startsWith('open-channel ') ? world.programs[key.slice('open-channel '.length)] : undefined;
    return program === undefined || !program.alive || program.said !== null;
  });
}

/** Names the activations, incarnations, lease rows and route that an effect reads or changes. */
export function aboutOf({ world }: State, key: string): readonly string[] {
  const ids: string[] = [...(key.match(/act-\d+|app@\S+/g) ?? [])];
  if (/^(?:observe-route|share)/.test(key))
    ids.push(...(world.route?.members ?? []).map(({ activation }) => activation));
  const incarnations = ids.map((id) => world.minted[id]?.incarnation ?? id);
  const authorities = ['rows', 'route'].filter((name) => (name === 'rows' ? LEASE_EFFECTS : ROUTE_EFFECTS).test(key));
  return [...new Set([...ids, ...incarnations, ...authorities])].sort();
}

const LEASE_EFFECTS = /^(?:swap|write-nonce|write-claim|prepare-lease|confirm|echo|grant|relinquish|withdraw )/;
const ROUTE_EFFECTS = /^(?:publish-route|observe-route|confirm|share)/;
