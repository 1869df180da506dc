// Stores what earlier rehearsals learned about a project. The memo only saves time, so losing it is harmless.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJsonOrNull } from '@idunn/kernel';
import { placePrivate } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';

/** A memo expires after this time, because the failures that it records may have been temporary. */
const MEMO_MS = 7 * 86_400_000;

const memoSchema = z.object({
  /** When the memo was first written, and under which settings of the rehearsal. */
  atMs: z.number(),
  settings: z.string(),
  /** The services that fail on a copy, while the rest of the project works without them. */
  unfit: z.array(z.string()),
  /** Set if the last rehearsal ended with "not tried". */
  untried: z.object({ release: z.string(), kind: z.string(), service: z.string().nullable() }).optional(),
  /** Set if the last rehearsal passed. `steady` lists the services that did not crash in it. */
  passed: z.object({ release: z.string(), steady: z.array(z.string()).readonly() }).optional(),
});
export type TrialMemo = z.infer<typeof memoSchema>;

type Machine = Pick<ComposeContext, 'directories' | 'clock'>;

const memoFile = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'trial.json');

async function storedMemo(machine: Machine, target: string): Promise<TrialMemo | undefined> {
  const text = await readFile(memoFile(machine, target), 'utf8').catch(() => '');
  return memoSchema.safeParse(parseJsonOrNull(text)).data;
}

/** The services that did not crash in the last rehearsal, if that was a rehearsal of this release. */
export async function steadyInTrial(machine: Machine, target: string, release: string): Promise<readonly string[]> {
  const { passed } = (await storedMemo(machine, target)) ?? {};
  return passed?.release === release ? passed.steady : [];
}

/** Reads the memo. Returns an empty one if it is missing, too old, or was written under other settings. */
export async function readMemo(machine: Machine, target: string, settings?: string): Promise<TrialMemo> {
  const memo = await storedMemo(machine, target);
  const nowMs = machine.clock.wallMs();
  const isValid = memo !== undefined && nowMs - memo.atMs < MEMO_MS && memo.settings === (settings ?? memo.settings);
  return isValid && !isBlank(memo) ? memo : { atMs: nowMs, settings: settings ?? '', unfit: [] };
}

const isBlank = ({ unfit, untried }: TrialMemo): boolean => unfit.length === 0 && untried === undefined;

/** Writes the memo, and ignores a failure, because a full disk must not fail the rehearsal. */
export const writeMemo = (machine: Machine, target: string, memo: TrialMemo): Promise<void> =>
  placePrivate(memoFile(machine, target), JSON.stringify(memo)).catch(() => undefined);
