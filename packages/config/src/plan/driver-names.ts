import type { Plan } from '../model/plan.ts';

/** The names of a plan's workload and route drivers, as a binding writes them. For display only, not for decisions. */
export const driverNamesOf = ({ launch, route }: Plan): { readonly workload: string; readonly route: string } => ({
  workload: launch.manager?.driver ?? 'process',
  route: routeDriverOf(route),
});

export const routeDriverOf = (route: Plan['route']): string => route?.proxy?.driver ?? 'router';
