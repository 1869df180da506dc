// Says why a Redis or Valkey refuses writes, and what mends that. Pure.
import { shellWord } from '@idunn/authority';
import type { RedisWrites } from '@idunn/stores';

const MIB = 2 ** 20;
/** A server starts with this much memory, and the advised size is a multiple of it. */
const STEP_MIB = 256;
const MEMORY_OPTION = /--maxmemory\s+\S+/gi;
const REPLICATION_OPTIONS = /--(?:(?:replica|slave)of\s+\S+|min-(?:replica|slave)s-to-write)\s+\S+/gi;

export interface ServerSettings {
  readonly target: string;
  /** The value of the server's variable `SERVER_OPTIONS`. */
  readonly options: string;
  /** `limits.memory_bytes` of its binding. */
  readonly memoryBytes?: number | undefined;
}

/** The words of the incident `writes-refused`. */
export interface RefusedWrites {
  readonly detail: string;
  readonly remedy: string;
}

/** `null` if the server takes writes. */
export function whyWritesRefused(
  server: ServerSettings,
  now: RedisWrites,
  before: RedisWrites = now,
): RefusedWrites | null {
  // Just below its limit, a server takes the small probe and refuses the app's larger writes.
  const refusal = now.refusal ?? (now.refusedForMemory > before.refusedForMemory ? 'OOM' : null);
  const { target, options } = server;
  switch (refusal) {
    case null:
      return null;
    case 'OOM':
      return whenFull(server, now);
    case 'MISCONF':
      return {
        detail: 'it refuses writes, because it could not save to its disk',
        remedy:
          `Read the error in idunn logs ${target}. ` +
          `Free some space or mend that, then run: idunn restart ${target}`,
      };
    case 'READONLY':
    case 'NOREPLICAS': {
      const why = refusal === 'READONLY' ? 'is a read-only replica' : 'waits for replicas';
      const command = restartWith(server, options.replaceAll(REPLICATION_OPTIONS, ''));
      return { detail: `it refuses writes, because it ${why}`, remedy: `To let it write alone, run: ${command}` };
    }
  }
}

function whenFull(server: ServerSettings, { usedBytes, limitBytes }: RedisWrites): RefusedWrites {
  const { options, memoryBytes = Number.POSITIVE_INFINITY } = server;
  const wantedMib = STEP_MIB * Math.max(2, Math.round((2 * Math.max(usedBytes, limitBytes)) / MIB / STEP_MIB));
  // While the server rewrites its log, it may need its memory twice.
  const neededBytes = 2 * wantedMib * MIB;
  const first = memoryBytes < neededBytes ? `set limits.memory_bytes = ${neededBytes} in its binding, and ` : '';
  const command = restartWith(server, `${options.replaceAll(MEMORY_OPTION, '')} --maxmemory ${wantedMib}mb`);
  return {
    detail: `it refuses writes, because it has reached its memory limit of ${Math.ceil(limitBytes / MIB)} MiB`,
    remedy: `Delete keys or empty its queues. Or, if the machine has memory to spare, ${first}run: ${command}`,
  };
}

/** The command that restarts the server with these options. A restart also undoes what a client has reconfigured. */
function restartWith({ target, options }: ServerSettings, wanted: string): string {
  const tidy = (text: string): string => text.trim().replaceAll(/\s+/g, ' ');
  if (tidy(wanted) === tidy(options)) return `idunn restart ${target}`;
  return `idunn env set ${target} SERVER_OPTIONS=${shellWord(tidy(wanted))}`;
}
