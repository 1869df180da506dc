import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../edge/environment.ts';

const OF_FILES: ReadonlySet<string> = new Set(['ladder', 'places', 'workload', 'release', 'scratch']);

/** Whether a ladder command uses a ladder file. If not, it works on a staging that `ladder add` created. */
export const usesLadderFile = (environment: Environment, options: readonly string[]): boolean =>
  options.some((option) => OF_FILES.has(option)) ||
  (!options.includes('service') &&
    (environment.variable('IDUNN_LADDER') !== undefined || existsSync(join(environment.directory, 'ladder.yaml'))));
