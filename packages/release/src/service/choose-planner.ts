import type { Binding } from '@idunn/config';
import { projectPlanner } from '../project/planner.ts';
import type { Planner } from './planner.ts';
import { recipePlanner } from './recipe-planner.ts';

/** A commit says what to run in a recipe, or in compose files. The binding says which. */
export const plannerOf = ({ compose }: Binding): Planner => (compose === undefined ? recipePlanner : projectPlanner);
