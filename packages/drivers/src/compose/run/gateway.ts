// Finds where a container sends what is for no network of its own.
import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';

/** The default gateways in the text of `/proc/net/route`, which writes addresses in little-endian hex. Pure. */
export const gatewaysIn = (table: string): readonly string[] =>
  table.split('\n').flatMap((row) => {
    const [, destination, gateway = ''] = row.split(/\s+/);
    return destination === '00000000' ? Buffer.from(gateway, 'hex').toReversed().join('.') : [];
  });

/** Whether no default route of a process's network leads to this machine. False if the process is gone. */
export async function routesElsewhere(pid: number): Promise<boolean> {
  const table = await readFile(`/proc/${pid}/net/route`, 'utf8').catch(() => null);
  if (table === null) return false;
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
  return !gatewaysIn(table).some((gateway) => own.includes(gateway));
}
