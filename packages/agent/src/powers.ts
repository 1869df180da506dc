import type { AgentPower, LaunchContract, Plan } from '@idunn/release';

type Asked = Partial<Pick<Plan, 'runners'>> & { readonly launch?: LaunchContract | undefined };

/** The powers that building or starting something needs. */
const BY_PLAN: readonly (readonly [AgentPower, (asked: Asked) => boolean])[] = [
  ['systemd', ({ launch }) => launch?.manager?.driver === 'systemd'],
  ['nomad', ({ launch }) => launch?.manager?.driver === 'nomad'],
  ['containers', ({ launch }) => launch?.manager?.driver === 'container'],
  [
    'containers',
    ({ runners = {} }) => Object.values(runners).some(({ kind }) => /^(?:container|dockerfile)$/.test(kind)),
  ],
  ['compile', ({ launch }) => launch?.compiled !== undefined],
];

/** The power that a call needs, by `PORT.METHOD` or, for all calls of a port, by `PORT`. */
const BY_CALL: Readonly<Record<string, AgentPower>> = {
  exec: 'exec',
};

export const powersOfPlan = (asked: Asked): AgentPower[] =>
  BY_PLAN.flatMap(([power, isNeeded]) => (isNeeded(asked) ? [power] : []));

export function powersOfCall(method: string): AgentPower[] {
  const power = BY_CALL[method] ?? BY_CALL[method.split('.')[0] ?? ''];
  return power === undefined ? [] : [power];
}
