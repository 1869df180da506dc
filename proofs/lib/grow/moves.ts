import type { App, Served } from './app.ts';
import type { Writer } from './visitors.ts';
import type { Machine } from './world.ts';

/** Runs a command that moves the app, then changes its DNS record, and counts what visitors met. */
export async function underWrites(
  app: App,
  writer: Writer,
  { name, to }: { readonly name: string; readonly to: Machine },
  command: () => Promise<unknown>,
): Promise<void> {
  const [ackedBefore, failedBefore] = [writer.acked.length, writer.failures.length];
  await writer.more();
  await command();
  await app.world.point(app.domain, to);
  await writer.more();
  const [writes, failures] = [writer.acked.slice(ackedBefore), writer.failures.slice(failedBefore)];
  const lost = (await app.lost(writer.acked)).length;
  const longestWaitMs = Math.max(...writes.map(({ sentMs, ackedMs }) => ackedMs - sentMs));
  app.figures[name] = { writes: writes.length, lost, failed: failures.length, longestWaitMs };
  for (const failure of [...new Set(failures)].slice(0, 3)) app.note(failure);
  app.claim(`${name} lost no write`, lost === 0);
  app.claim(`after ${name}, the app runs on ${to.name}`, await runsOn(to));
  app.claim(`after ${name}, the newest commit serves`, (await app.get<Served>('/')).version === app.version);
}

/** Whether the machine has a process of any of the apps. */
export async function runsOn(machine: Machine): Promise<boolean> {
  return (await machine.run(['pgrep', '--full', String.raw`app\.py|server\.mjs`])).code === 0;
}

export async function addMachine(app: App, writer: Writer): Promise<void> {
  const row = app.row('machine');
  await row.type('idunn machine add root@web2');
  await underWrites(app, writer, { name: 'move', to: app.world.web2 }, () => row.type(`idunn move ${app.name} web2`));
  row.end({ commands: 2, handLines: 0 });
  app.claim('web1 no longer runs the app', !(await runsOn(app.world.web1)));
}

/** web1 still has the data from before the first move, and must not start on that. */
export function moveBack(app: App, writer: Writer): Promise<void> {
  const command = (): Promise<string> => app.type(`idunn move ${app.name} web1`);
  return underWrites(app, writer, { name: 'moveBack', to: app.world.web1 }, command);
}
