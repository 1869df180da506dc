import type { Plan } from '../model/plan.ts';

/** Who runs a plan's program and who carries its route, as a binding names them. For people, not for decisions. */
export const driverNamesOf = ({ launch, route }: Plan): { readonly workload: string; readonly route: string } => ({
  workload: launch.manager?.driver ?? 'process',
  route: routeDriverOf(route),
});

export const routeDriverOf = (route: Plan['route']): string => route?.proxy?.driver ?? 'router';
