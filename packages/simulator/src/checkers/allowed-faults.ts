// Tells the checkers which faults a scenario may contain, so that each applies only where its promise holds.

import type { Disruption, Scenario } from '../scenario.ts';
import type { FaultName } from '../strikes.ts';

/** The faults that a scenario may contain, by their field names in the scenario. */
export interface Allowed {
  readonly spans?: readonly (keyof Scenario)[];
  readonly strikes?: readonly FaultName[];
  readonly disruption?: Disruption;
}

/** Whether the scenario has no faults except the allowed ones and Idunn's crashes at its crash points. */
export function hasNoFaultsBut(scenario: Scenario, { spans = [], strikes = [], disruption }: Allowed): boolean {
  const ignoredFields: readonly string[] = ['deploys', 'strikes', ...spans];
  const faults = Object.entries(scenario).filter(([name, value]) => {
    if (name.endsWith('Chance') && name !== 'crashChance') return value > 0;
    return Array.isArray(value) && value.length > 0 && !ignoredFields.includes(name);
  });
  return (
    faults.length === 0 &&
    scenario.meets === undefined &&
    scenario.rival === undefined &&
    scenario.home === undefined &&
    scenario.restored === undefined &&
    (scenario.disruption === undefined || scenario.disruption.what === disruption) &&
    (scenario.strikes ?? []).every(({ fault }) => strikes.includes(fault))
  );
}

export const isEveryBuildGood = ({ deploys, shapes, answering = {} }: Scenario): boolean =>
  Object.values(shapes).every(
    ({ postgres, shared, migration }) =>
      (postgres ?? shared) === undefined || (migration?.fails ?? migration?.undoBlocked) === undefined,
  ) &&
  Object.keys(answering).length === 0 &&
  deploys.every(({ behaviour, newSchema }) => behaviour === 'good' && newSchema !== true);

export const isEveryBuildOnce = ({ deploys }: Scenario, target: string): boolean => {
  const targetDeploys = deploys.filter((deploy) => deploy.target === target);
  return (
    new Set(targetDeploys.map(({ behaviour, revision }) => `${behaviour} ${revision}`)).size === targetDeploys.length
  );
};

const LIES: ReadonlySet<FaultName | undefined> = new Set(['effect-claimed', 'effect-denied', 'reading-garbled']);
const OVERTAKEN: ReadonlySet<FaultName | undefined> = new Set(['effect-overtaken']);
const MISLEADING: ReadonlySet<FaultName | undefined> = new Set(['answer-lost', ...OVERTAKEN]);

const hasAnyFault = ({ strikes = [], meets: met }: Scenario, faults: ReadonlySet<FaultName | undefined>): boolean =>
  [met?.fault, ...strikes.map(({ fault }) => fault)].some((fault) => faults.has(fault));

/** Whether a driver may give false replies. */
export const mayLie = (scenario: Scenario): boolean => (scenario.wrongChance ?? 0) > 0 || hasAnyFault(scenario, LIES);

/** Whether a reply may be lost, or overtaken by a later request. */
export const mayMislead = (scenario: Scenario): boolean =>
  scenario.lostChance + (scenario.overtakenChance ?? 0) > 0 || hasAnyFault(scenario, MISLEADING);

/** Whether a request may be carried out after a later one. */
export const mayOvertake = (scenario: Scenario): boolean =>
  (scenario.overtakenChance ?? 0) > 0 || hasAnyFault(scenario, OVERTAKEN);
