import { type CopyContext, runProgram } from '@idunn/kernel/helper';
import type { CopyAnswer, CopyOrders } from './copy-orders.ts';

const COPIER = new URL(import.meta.url.endsWith('.ts') ? './copier.ts' : './copier.js', import.meta.url);

/** Copies a state in a separate process. */
export const runCopier = (orders: CopyOrders, context: CopyContext): Promise<CopyAnswer> =>
  runProgram<CopyAnswer>(COPIER, orders, context);
