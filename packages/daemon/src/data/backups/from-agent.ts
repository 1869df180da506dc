// Fetches a backup from an agent into the daemon's cache, from where a laptop can download it.
import { writeFile } from 'node:fs/promises';
import { join, win32 } from 'node:path';
import type { BackupAnswer } from '@idunn/client';
import type { HostBackups } from '@idunn/host';
import { messageOf, type Outcome, ok, refusal, refused, snapshotBeside } from '@idunn/kernel';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';

/** Moves a new backup from an agent's machine into `directory` here, and copies its snapshots beside it. */
export async function fetchFromAgent(
  backups: Pick<HostBackups, 'read' | 'remove'>,
  backup: BackupAnswer,
  { machine, directory }: Readonly<{ machine: string; directory: string }>,
  signal: AbortSignal,
): Promise<Outcome<BackupAnswer>> {
  // The agent may run on Windows, and `win32` knows both separators.
  const file = join(directory, win32.basename(backup.file));
  const copy = async (target: string, from: string, to: string): Promise<string> => {
    await writeFile(to, backups.read(target, from), { flag: 'wx', mode: 0o600, signal });
    return to;
  };
  const parts: NonNullable<BackupAnswer['parts']> = [];
  try {
    await copy(backup.target, backup.file, file);
    for (const part of backup.parts ?? []) {
      const beside = part.file && (await copy(part.target, part.file, snapshotBeside(file, part.target)));
      parts.push({ ...part, file: beside });
    }
  } catch (error) {
    const why = refusalOfAgent(error) ?? refusal('backup-failed', messageOf(error));
    return refused({
      ...why,
      reason: `The backup is ${backup.file} on ${machine}, and was not downloaded: ${why.reason}`,
    });
  }
  // Delete the agent's copy. Nothing prunes a manual backup, so nightly downloads would fill its disk.
  await Promise.allSettled([backups.remove(backup.target, backup.file)]);
  return ok({ ...backup, file, ...(parts.length > 0 && { parts }) });
}
