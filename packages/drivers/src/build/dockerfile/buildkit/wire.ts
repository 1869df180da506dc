// As much of protocol buffers and of gRPC's framing as BuildKit's messages need.

/** Each gRPC message is prefixed with a one-byte flag and a four-byte length. */
const PREFIX_BYTES = 5;
const LENGTH_DELIMITED = 2;

/** A message's values by field number. The numbers start at 1. */
type MessageFields = Readonly<Record<number, number | bigint | string | Buffer>>;

const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...varint(value / 128n)];

/** Encodes a message. Field numbers must be below 16, because each key is written as a single byte. */
export const encode = (fields: MessageFields): Buffer =>
  Buffer.concat(
    Object.entries(fields).flatMap(([number, value]) => {
      const key = Number(number) * 8;
      if (typeof value === 'number' || typeof value === 'bigint') {
        return [Buffer.of(key, ...varint(BigInt.asUintN(64, BigInt(value))))];
      }
      const bytes = typeof value === 'string' ? Buffer.from(value) : value;
      return [Buffer.of(key + LENGTH_DELIMITED, ...varint(BigInt(bytes.length))), bytes];
    }),
  );

/** Reads a message that has only varints and length-delimited fields. */
export function* fieldsOf(bytes: Buffer): Generator<[number, Buffer | number]> {
  let offset = 0;
  const nextVarint = (): number => {
    let value = 0;
    for (let factor = 1, byte = 128; byte >= 128; factor *= 128) {
      byte = bytes[offset++] ?? 0;
      value += (byte % 128) * factor;
    }
    return value;
  };
  while (offset < bytes.length) {
    const [key, value] = [nextVarint(), nextVarint()];
    const isBytes = key % 8 === LENGTH_DELIMITED;
    yield [key >> 3, isBytes ? bytes.subarray(offset, offset + value) : value];
    if (isBytes) offset += value;
  }
}

export function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

export async function* unframed(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let buffered = Buffer.alloc(0);
  for await (const chunk of chunks) {
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= PREFIX_BYTES && buffered.length >= PREFIX_BYTES + buffered.readUInt32BE(1)) {
      const end = PREFIX_BYTES + buffered.readUInt32BE(1);
      yield buffered.subarray(PREFIX_BYTES, end);
      buffered = buffered.subarray(end);
    }
  }
}
