import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../edge/environment.ts';

const OF_FILES: ReadonlySet<string> = new Set(['ladder', 'places', 'workload', 'release', 'scratch']);

/** Whether a command of the ladder works by a ladder file. Otherwise it means a staging of `ladder add`. */
export const usesLadderFile = (environment: Environment, options: readonly string[]): boolean =>
  options.some((option) => OF_FILES.has(option)) ||
  (!options.includes('service') &&
    (environment.variable('IDUNN_LADDER') !== undefined || existsSync(join(environment.directory, 'ladder.yaml'))));
