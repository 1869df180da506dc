import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type FindSandbox, probeSandbox } from '../../../system/sandbox/probe.ts';
import { type TaskSandbox, withTaskSandbox } from './sandbox.ts';

export interface CopySandbox {
  /** Whether overlays disconnect the machine's sockets and named pipes. Otherwise only known sockets are masked. */
  readonly hasOverlays: boolean;
}

/** Runs a program in the very sandbox of a rehearsal, for `doctor`. */
export async function tryCopySandbox(find: FindSandbox, hidden: readonly string[]): Promise<Outcome<CopySandbox>> {
  const bubblewrap = await find();
  if (!bubblewrap.ok) return bubblewrap;
  const directory = await mkdtemp(join(tmpdir(), 'idunn-sandbox-'));
  try {
    const temporary = join(directory, 'tmp');
    await mkdir(temporary);
    const task: TaskSandbox = {
      reach: 'copy',
      hasNetwork: false,
      files: { hidden, programs: [], read: [], write: {}, temporary, isStrict: true },
      view: null,
      ownSockets: [],
      copy: undefined,
      cwd: '/',
    };
    return await withTaskSandbox(bubblewrap.value, task, async (prefix, overlays) => {
      const probed = await probeSandbox(bubblewrap.value, prefix);
      const hasOverlays = overlays.some((one) => one.kind === 'read-only' && one.source !== one.destination);
      return probed.ok ? ok({ hasOverlays }) : probed;
    });
  } finally {
    await removeTree(directory);
  }
}
