import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Outcome, refusal, refused } from '@idunn/kernel';

/**
 * Records that a service is being imported from another fleet, so that a repeated command resumes the import. It is
 * written before the first file arrives, and kept until the service serves.
 */
export interface ImportIntent {
  /** The lost machine's folder in the bucket. */
  readonly source: string;
  readonly targets: readonly string[];
}

export const intentFile = (state: string, service: string): string => join(state, `.offsite-import-${service}.json`);

export const readIntent = (state: string, service: string): Promise<ImportIntent | null> =>
  readFile(intentFile(state, service), 'utf8').then(
    (text) => JSON.parse(text) as ImportIntent,
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? null : Promise.reject(error)),
  );

export function nameTaken(target: string): Outcome<never> {
  const remedy =
    `Choose another server with --on. Or run idunn remove ${target} --with-parts here, which keeps its data, ` +
    'delete the bindings that it leaves, and try again.';
  return refused(
    refusal('init-exists', `This server has a service ${target} already, so nothing changed.`, { remedy }),
  );
}
