import { outputOf, type ProgramError } from '@idunn/kernel/programs';
import { SIDE_FILES } from '@idunn/kernel/state-files';

/**
 * Syncs the paths, and ignores side files that have gone. In a region, Idunn's own connection to a database may remove
 * one at any time.
 */
export async function syncRemaining(flags: readonly string[], paths: readonly string[]): Promise<void> {
  try {
    await outputOf('sync', [...flags, ...paths], { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
  } catch (error) {
    // `sync` goes on after a file that it cannot open.
    const { stderr = '' } = error as Partial<ProgramError>;
    const isGone = (line: string): boolean =>
      SIDE_FILES.some((side) => line.endsWith(`${side}': No such file or directory`));
    if (!stderr.trimEnd().split('\n').every(isGone)) throw error;
  }
}
