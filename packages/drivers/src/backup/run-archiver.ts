import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { StateContract } from '@idunn/release';
import { type CopySite, type Failed, runProgram } from '../copy/run-program.ts';
import type { BackupFacts, BackupManifest } from './manifest.ts';

const ARCHIVER = new URL(import.meta.url.endsWith('.ts') ? './archiver.ts' : './archiver.js', import.meta.url);

export type ArchiverOrders =
  /** Writes the empty `file`, then reads it back. */
  | { readonly kind: 'pack'; readonly file: string; readonly copy: string; readonly facts: BackupFacts }
  | { readonly kind: 'unpack'; readonly file: string; readonly to: string; readonly state: StateContract };

export type ArchiverAnswer = { readonly kind: 'done'; readonly outcome: Outcome<BackupManifest> } | Failed;

/** Answers the manifest of a file whose whole content was read and found to match it. */
export async function runArchiver(orders: ArchiverOrders, site: CopySite): Promise<Outcome<BackupManifest>> {
  const answer = await runProgram<ArchiverAnswer>(ARCHIVER, orders, site);
  if (answer.kind === 'done') return answer.outcome;
  const code = orders.kind === 'pack' ? 'backup-failed' : 'backup-unreadable';
  return refused(refusal(code, `The backup could not be ${orders.kind}ed: ${answer.because}.`));
}
