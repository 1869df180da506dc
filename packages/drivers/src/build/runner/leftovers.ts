import { readFile } from 'node:fs/promises';
import { processIds, readStat } from '@idunn/system/linux/proc';

const ROUNDS_LIMIT = 50;

/**
 * Kills every process with an environment entry that starts with `mark`, even if it left the process group. The mark is
 * read immediately before each signal, so a reused pid is never mistaken for a step's process (F12). A process that
 * cleared its environment and left the group is not found, and only a confining runner can guarantee more. Processes
 * that started before `sinceTicks` are skipped.
 */
export async function endLeftovers(mark: string, sinceTicks = 0n): Promise<void> {
  const line = Buffer.from(`\0${mark}`);
  // A process may fork during the scan, so repeat until a round finds none.
  for (let round = 0; round < ROUNDS_LIMIT; round++) {
    const found = await Promise.all(
      startedSince(sinceTicks).map(async (pid) => (await carries(pid, line)) && kill(pid)),
    );
    if (!found.includes(true)) return;
  }
}

function startedSince(ticks: bigint): readonly number[] {
  return processIds().filter((pid) => {
    const stat = readStat(pid);
    return pid !== process.pid && stat.kind === 'seen' && BigInt(stat.value.startTime) >= ticks;
  });
}

async function carries(pid: number, line: Buffer): Promise<boolean> {
  try {
    const environment = await readFile(`/proc/${pid}/environ`);
    return Buffer.concat([Buffer.from([0]), environment, Buffer.from([0])]).includes(line);
  } catch {
    return false; // Gone, or another user's: neither can be one of ours.
  }
}

function kill(pid: number): boolean {
  try {
    process.kill(pid, 'SIGKILL');
    return true;
  } catch {
    return false;
  }
}
