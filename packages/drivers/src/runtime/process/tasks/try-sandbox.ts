import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type FindSandbox, probeSandbox } from '@idunn/system';
import { type TaskSandbox, withTaskSandbox } from './sandbox.ts';

export interface CopySandbox {
  /** The directories without an overlay. There, only the sockets that the kernel lists are masked. */
  readonly exposed: readonly string[];
}

/** Runs a test program in the same sandbox that a rehearsal gets, for `idunn doctor`. */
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
    return await withTaskSandbox(bubblewrap.value, task, async (prefix, exposed) => {
      const probed = await probeSandbox(bubblewrap.value, prefix);
      return probed.ok ? ok({ exposed }) : probed;
    });
  } finally {
    await removeTree(directory);
  }
}
