import type { WorkloadPort } from '@idunn/authority';
import type { DatabaseDeps } from './source.ts';
import { inStages } from './stages.ts';

/** Gives a copy of the database to each rehearsal of a PostgreSQL state that brings none (P5). */
export const rehearsingOnCopy =
  (deps: DatabaseDeps, rehearse: WorkloadPort['rehearse']): WorkloadPort['rehearse'] =>
  (request, signal) =>
    request.state.postgres === undefined || request.database !== undefined
      ? rehearse(request, signal)
      : inStages(deps, request, signal, ({ access }) => rehearse({ ...request, database: access }, signal));
