import type { Scenario } from './scenario.ts';
import { type Broken, type Report, Simulation } from './simulation.ts';

export type { Report };

/**
 * Runs one scenario to its end and checks it. `broken` is a faulty variant of the decisions, to test that a checker
 * catches it.
 */
export const run = (scenario: Scenario, broken?: Broken): Promise<Report> => new Simulation(scenario, broken).run();
