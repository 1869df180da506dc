import type { HostBackups } from '@idunn/host';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { asRefused, notAttached } from '../../hosts/machines/refusals.ts';

export interface BackupShipment {
  /** The service that the backup is of, and its file on `from`. */
  readonly target: string;
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The backup directory on `to`. */
  readonly location: Parameters<HostBackups['list']>[0];
  readonly onSent?: (bytes: number) => void;
}

/** Copies a backup between two machines of the fleet, through the daemon. Returns its new path. Safe to repeat. */
export async function sendBackup(
  hosts: Pick<Hosts, 'on'>,
  { target, file, from, to, location, onSent }: BackupShipment,
  signal: AbortSignal,
): Promise<Outcome<string>> {
  const [source, destination] = [hosts.on(from).backups, hosts.on(to).backups];
  if (source === undefined) return refused(notAttached(from));
  if (destination === undefined) return refused(notAttached(to));
  if (destination.write === undefined)
    return refused(refusal('agent-too-old', `The agent of ${to} is too old to receive a backup.`));
  // Remember the sender's errors, because the receiver would report them as its own.
  const faults: unknown[] = [];
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    try {
      for await (const chunk of chunks) {
        signal.throwIfAborted();
        yield chunk;
        bytes += chunk.length;
        onSent?.(bytes);
      }
    } catch (fault) {
      faults.push(fault);
      throw fault;
    }
  }
  const written = await destination.write(location, counted(source.read(target, file))).catch(asRefused);
  return faults.length === 0 ? written : asRefused(faults[0]);
}
