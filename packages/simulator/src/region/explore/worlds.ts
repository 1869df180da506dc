import type { RegionBudget } from './state.ts';

export const budgetOf = (some: Partial<RegionBudget>): RegionBudget => ({
  moves: 0,
  deaths: 0,
  powerCuts: 0,
  lostAnswers: 0,
  failures: 0,
  ...some,
});

/** The fault budgets that the tests explore. */
export const SMALL: readonly RegionBudget[] = [
  budgetOf({ moves: 1, deaths: 1, lostAnswers: 1 }),
  budgetOf({ moves: 1, failures: 1 }),
  budgetOf({ powerCuts: 1, lostAnswers: 1 }),
];

/** The larger fault budgets that `--explore` uses. */
export const WHOLE: readonly RegionBudget[] = [
  budgetOf({ moves: 1, deaths: 2, lostAnswers: 2 }),
  budgetOf({ moves: 1, deaths: 1, failures: 1 }),
  budgetOf({ powerCuts: 1, deaths: 1, lostAnswers: 1 }),
  budgetOf({ moves: 1, powerCuts: 1 }),
];
