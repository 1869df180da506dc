// The exports with `as` keep the names under which they were first released.
export type { Checked, Violation } from './checkers/types.ts';
export { type FakeStore, type FakeStoreHook, fakeStore, type WriteInjection as WriteFate } from './fake-store.ts';
export { MUTANTS as TEETH } from './mutants/all.ts';
export type { Mutant as Tooth } from './mutants/mutant.ts';
export { type Report, run } from './run.ts';
export { Scaling } from './scaling.ts';
export { NO_FAULTS as CALM, type Scenario, scenarioOf, twoDeploys } from './scenario.ts';
export { type Dice, dice } from './seed.ts';
export { Simulation } from './simulation.ts';
export { type Sweep, sweep } from './sweep.ts';
export { BEHAVIOURS, type Behaviour } from './world/behaviour.ts';
