// BuildKit reports progress as the protocol buffer StatusResponse of moby/buildkit, api/services/control.

const STATUS = { vertex: 1, log: 3 } as const;
const VERTEX = { name: 3, cached: 4, started: 5 } as const;
const LOG_TEXT = 4;

/** Turns BuildKit's messages into text: each instruction once, and the output of its command. */
export function traceReader(): (message: Buffer) => string {
  const reported = new Set<string>();
  return (message) =>
    [...fieldsOf(message)]
      .map(([number, bytes]) => {
        if (number !== STATUS.vertex && number !== STATUS.log) return '';
        const fields = new Map(fieldsOf(bytes));
        if (number === STATUS.log) return fields.get(LOG_TEXT)?.toString() ?? '';
        const name = fields.get(VERTEX.name)?.toString() ?? '';
        if (!fields.has(VERTEX.started) || reported.has(name)) return '';
        reported.add(name);
        return `${name}${fields.has(VERTEX.cached) ? ' (cached)' : ''}\n`;
      })
      .join('');
}

/** These messages contain only varints, whose values are not needed, and length-delimited fields. */
export function* fieldsOf(bytes: Buffer): Generator<[number, Buffer]> {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let factor = 1, byte = 128; byte >= 128; factor *= 128) {
      byte = bytes[at++] ?? 0;
      value += (byte % 128) * factor;
    }
    return value;
  };
  while (at < bytes.length) {
    const [key, value] = [varint(), varint()];
    const length = key % 8 === 2 ? value : 0;
    yield [key >> 3, bytes.subarray(at, at + length)];
    at += length;
  }
}
