import { type CopyContext, runProgram } from '../../system/run-program.ts';
import type { CopyAnswer, CopyOrders } from './copy-orders.ts';

const COPIER = new URL(import.meta.url.endsWith('.ts') ? './copier.ts' : './copier.js', import.meta.url);

/** Has a state copied by a process of its own. */
export const runCopier = (orders: CopyOrders, context: CopyContext): Promise<CopyAnswer> =>
  runProgram<CopyAnswer>(COPIER, orders, context);
