import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { enterComposeHost, NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Part } from './lib/compose-life/part.ts';
import { type Claim, claim, type Figures, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const SUFFIX = '.part.ts';

/** `IDUNN_PARTS` chooses some of the parts by name. */
async function loadParts(): Promise<readonly (Part & { readonly name: string })[]> {
  const chosen = process.env['IDUNN_PARTS']?.split(',');
  const files = globSync(join(import.meta.dirname, `lib/compose-life/*${SUFFIX}`))
    .filter((file) => chosen?.includes(basename(file, SUFFIX)) ?? true)
    .toSorted();
  return Promise.all(
    files.map(async (file) => {
      const { part } = (await import(pathToFileURL(file).href)) as { part: Part };
      return { ...part, name: basename(file, SUFFIX) };
    }),
  );
}

const parts = await loadParts();

export const proof: Proof = {
  name: 'compose-life',
  promise: 'A Compose project moves in, is deployed, previewed and upgraded, and moves out, and loses nothing.',
  skip: NO_COMPOSE_HOST || noImages(...parts.flatMap(({ images }) => images)),
  async run(run) {
    await enterComposeHost();
    return measure(run);
  },
};

async function measure(run: ProofRun): ReturnType<Proof['run']> {
  const figures: Figures = {};
  const claims: Claim[] = [claim('at least one part ran', parts.length > 0)];
  // One at a time, or each part's waits would measure the work of the others.
  for (const part of parts) {
    run.note(part.name);
    try {
      const result = await withScope((scope) => part.run(scope, run));
      Object.assign(figures, result.figures);
      claims.push(...result.claims.map(({ says, holds }) => claim(`${part.name}: ${says}`, holds)));
    } catch (error) {
      run.note(error instanceof Error ? (error.stack ?? error.message) : String(error));
      claims.push(claim(`${part.name}: it ran to its end`, false));
    }
  }
  return { figures, claims };
}
