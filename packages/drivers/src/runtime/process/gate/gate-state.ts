import { existsSync } from 'node:fs';
import { digestJson, type Evidence, seen, unknown } from '@idunn/kernel';
import { readIfThere } from '@idunn/system/files';
import { readArgv } from '@idunn/system/linux/proc';
import { SETPRIV } from '@idunn/system/user/setpriv';
import { z } from 'zod';
import type { ProcessFiles } from '../process-files.ts';
import type { Ticket } from '../ticket.ts';
import { NSENTER } from '../writable/namespace.ts';

/** Whether the process of a gated start is still the waiting launcher or already the program. */
export type GateState = 'waiting' | 'program';

/**
 * Determines the gate state from the process's argv and the launcher's files. It is unknown before the launcher listens
 * and during the final `exec` (I10). The kernel never returns a mix of two argvs.
 */
export async function gateStateOf(
  pid: number,
  ticket: Ticket,
  files: ProcessFiles,
): Promise<Evidence<{ readonly standing: GateState; readonly words: readonly string[] }>> {
  const words = await readArgv(pid);
  if (words.length === 0 || words[0] === SETPRIV || words[0] === NSENTER) return unknown(BECOMING);
  const argvDigest = digestJson(words);
  const { gate } = ticket;
  if (gate === undefined) return seen({ standing: 'program', words });
  // `passing` is the digest of the wrapper's argv. The wrapper runs between the launcher and the program.
  if (gate.passing === argvDigest) return unknown(BECOMING);
  if (gate.launcher.argv !== argvDigest) return seen({ standing: 'program', words });
  if (!existsSync(files.gate)) return unknown('its launcher is on the way to its gate');
  if (existsSync(files.opened)) return unknown(BECOMING);
  return seen({ standing: 'waiting', words });
}

const BECOMING = 'it is just becoming another program';

const openedSchema = z.strictObject({
  schema: z.literal('idunn.gate-opened/v1'),
  activation: z.string(),
  epoch: z.int(),
});

/** The epoch that the launcher was granted. `null` while it still waits. */
export async function openedFor(files: ProcessFiles): Promise<number | null> {
  const text = await readIfThere(files.opened);
  return text === null ? null : openedSchema.parse(JSON.parse(text)).epoch;
}
