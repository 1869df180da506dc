// @ts-check
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.mjs';

/** What runs one proof: a process for each, since a proof measures its own. */
export const PROOF_RUNNER = ['node', '--conditions=source', 'proofs/run.ts'];

export const proofNames = () =>
  readdirSync(join(ROOT, 'proofs'))
    .flatMap((file) => /^(.+)\.proof\.ts$/.exec(file)?.[1] ?? [])
    .toSorted();

/** @param {string} stdout Of a proof. Its last line has the reason if this machine cannot run it. */
export const whySkipped = (stdout) => /^\{"proof":.*"skipped":"(.*)"\}$/m.exec(stdout)?.[1];
