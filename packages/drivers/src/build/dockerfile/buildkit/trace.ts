// BuildKit reports progress as the protocol buffer StatusResponse of moby/buildkit, api/services/control.
import { fieldsOf } from './wire.ts';

const STATUS = { vertex: 1, log: 3 } as const;
const VERTEX = { name: 3, cached: 4, started: 5 } as const;
const LOG_TEXT = 4;

/** Turns BuildKit's messages into text: each instruction once, and the output of its command. */
export function traceReader(): (message: Buffer) => string {
  const reported = new Set<string>();
  return (message) =>
    [...fieldsOf(message)]
      .map(([number, bytes]) => {
        if (typeof bytes === 'number' || (number !== STATUS.vertex && number !== STATUS.log)) return '';
        const fields = new Map(fieldsOf(bytes));
        if (number === STATUS.log) return fields.get(LOG_TEXT)?.toString() ?? '';
        const name = fields.get(VERTEX.name)?.toString() ?? '';
        if (!fields.has(VERTEX.started) || reported.has(name)) return '';
        reported.add(name);
        return `${name}${fields.has(VERTEX.cached) ? ' (cached)' : ''}\n`;
      })
      .join('');
}
