// The process that captures or applies the changes of a tree. It takes its orders on stdin, and answers on stdout.
import { mkdirSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { text } from 'node:stream/consumers';
import { messageOf } from '@idunn/kernel/trees';
import { apply } from './apply.ts';
import { BlockCatalog } from './catalog.ts';
import { cut } from './cut.ts';
import type { AppliedChanges, CutChanges, WorkerOrders } from './orders.ts';

/** Low enough to yield to the services, and high enough for a copy to keep up on a busy machine. */
const BACKGROUND_NICE = 5;

const orders = JSON.parse(await text(process.stdin)) as WorkerOrders & { readonly caller: number };

/** Exits once the caller has died, because its successor may change the tree. */
function onWork(): void {
  if (process.ppid !== orders.caller) process.exit(1);
}

async function runOrders(): Promise<CutChanges | AppliedChanges> {
  if (orders.isBackground === true) setPriority(Math.max(getPriority(), BACKGROUND_NICE));
  mkdirSync(orders.work, { recursive: true, mode: 0o700 });
  using catalog = new BlockCatalog(orders.work);
  if (orders.kind === 'apply') return await apply(catalog, orders, onWork);
  const answer = cut(catalog, orders, onWork);
  const { user, system } = process.cpuUsage();
  return { ...answer, cpuMs: (user + system) / 1_000 };
}

const answer = await runOrders().catch((error: unknown) => {
  BlockCatalog.dropIfDamaged(orders.work, error);
  return { kind: 'failed', because: messageOf(error) };
});
process.stdout.write(`${JSON.stringify(answer)}\n`);
