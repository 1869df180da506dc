import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { type Freezable, thawAll } from './freezer.ts';

const GUARD = new URL(import.meta.url.endsWith('.ts') ? './freeze-guard.ts' : './freeze-guard.js', import.meta.url);

export interface FreezeOrders {
  readonly socket: string;
  readonly containers: readonly Freezable[];
  /** After this time the containers go on, whether or not the work has ended. */
  readonly limitMs: number;
}

export interface FreezeEnd {
  readonly frozenMs: number;
  /** True if every container stayed frozen for the whole of the work. */
  readonly isWhole: boolean;
}

/** Runs `work` while the containers are frozen. Another process holds the freeze, and ends it if this one dies (C3). */
export async function whileFrozen<T>(
  orders: FreezeOrders,
  work: () => Promise<T>,
): Promise<FreezeEnd & { readonly result: T }> {
  const file = fileURLToPath(GUARD);
  const conditions = file.endsWith('.ts') ? ['--conditions=source'] : [];
  const guard = spawn(process.execPath, ['--no-warnings', ...conditions, file], {
    cwd: '/',
    env: {},
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  guard.on('error', () => guard.stdout.destroy());
  const lines = createInterface({ input: guard.stdout })[Symbol.asyncIterator]();
  const release = async (): Promise<FreezeEnd> => {
    guard.stdin.end();
    const last = await lines.next();
    if (last.done !== true) return JSON.parse(last.value) as FreezeEnd;
    await thawAll(orders.socket, orders.containers);
    return { frozenMs: 0, isWhole: false };
  };
  guard.stdin.on('error', () => {}).write(`${JSON.stringify(orders)}\n`);
  try {
    if ((await lines.next()).done === true) throw new Error('the process that freezes the containers has ended');
    const result = await work();
    return { ...(await release()), result };
  } catch (error) {
    await release();
    throw error;
  }
}
