// What earlier trials learned about a project. It only saves time, so it may be lost.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJsonOrNull } from '@idunn/kernel';
import { placePrivate } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';

/** After this time, everything is tried in full again: the cause may have been a passing one. */
const MEMO_MS = 7 * 86_400_000;

const memoSchema = z.object({
  /** When it was first learned, and under which settings of the rehearsal. */
  atMs: z.number(),
  settings: z.string(),
  /** The services that do not work on a copy, and without which the rest does. */
  unfit: z.array(z.string()),
  /** The last trial ended with "not tried". */
  untried: z.object({ release: z.string(), kind: z.string(), service: z.string().nullable() }).optional(),
  /** The last trial passed, and these services did not crash in it. */
  passed: z.object({ release: z.string(), steady: z.array(z.string()).readonly() }).optional(),
});
export type TrialMemo = z.infer<typeof memoSchema>;

type Machine = Pick<ComposeContext, 'directories' | 'clock'>;

const fileOf = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'trial.json');

async function storedMemo(machine: Machine, target: string): Promise<TrialMemo | undefined> {
  const text = await readFile(fileOf(machine, target), 'utf8').catch(() => '');
  return memoSchema.safeParse(parseJsonOrNull(text)).data;
}

/** The services that did not crash in the last trial, if that was the trial of this release. */
export async function steadyInTrial(machine: Machine, target: string, release: string): Promise<readonly string[]> {
  const { passed } = (await storedMemo(machine, target)) ?? {};
  return passed?.release === release ? passed.steady : [];
}

/** An empty memo if there is none, or if it is too old or was learned under other settings than these. */
export async function readMemo(machine: Machine, target: string, settings?: string): Promise<TrialMemo> {
  const memo = await storedMemo(machine, target);
  const nowMs = machine.clock.wallMs();
  const holds = memo !== undefined && nowMs - memo.atMs < MEMO_MS && memo.settings === (settings ?? memo.settings);
  return holds && !isBlank(memo) ? memo : { atMs: nowMs, settings: settings ?? '', unfit: [] };
}

const isBlank = ({ unfit, untried }: TrialMemo): boolean => unfit.length === 0 && untried === undefined;

/** A full disk must not fail the trial. */
export const writeMemo = (machine: Machine, target: string, memo: TrialMemo): Promise<void> =>
  placePrivate(fileOf(machine, target), JSON.stringify(memo)).catch(() => undefined);
