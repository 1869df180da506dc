// As much of MongoDB's wire protocol (OP_MSG) and of BSON as three commands need. A lost connection ends the process.
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const OP_MSG = 2013;
/** The header, the flags and the kind of the one section. */
const BODY_OFFSET = 21;
const TYPE = { double: 1, string: 2, object: 3, array: 4, boolean: 8, int32: 16, int64: 18 };
const SIZE = { [TYPE.double]: 8, [TYPE.boolean]: 1, [TYPE.int32]: 4, [TYPE.int64]: 8 };

const int32 = (...values) => Buffer.from(new Int32Array(values).buffer);
const terminated = (text) => Buffer.from(`${text}\0`);

function encodeValue(value) {
  if (typeof value === 'string') return [TYPE.string, int32(Buffer.byteLength(value) + 1), terminated(value)];
  if (typeof value === 'number') return [TYPE.int32, int32(value)];
  if (typeof value === 'boolean') return [TYPE.boolean, Buffer.of(Number(value))];
  return [Array.isArray(value) ? TYPE.array : TYPE.object, encode(value)];
}

function encode(document) {
  const fields = Object.entries(document).flatMap(([name, value]) => {
    const [type, ...bytes] = encodeValue(value);
    return [Buffer.of(type), terminated(name), ...bytes];
  });
  const body = Buffer.concat([...fields, Buffer.of(0)]);
  return Buffer.concat([int32(body.length + 4), body]);
}

/** An array becomes an object whose keys are its indexes. Of the numbers, only doubles are read. */
function decode(bytes) {
  const document = {};
  for (let at = 4; bytes[at] !== 0;) {
    const [type, start] = [bytes[at], bytes.indexOf(0, at + 1) + 1];
    const name = bytes.toString('utf8', at + 1, start - 1);
    at = start + (SIZE[type] ?? bytes.readInt32LE(start) + (type === TYPE.string ? 4 : 0));
    if (type === TYPE.double) document[name] = bytes.readDoubleLE(start);
    if (type === TYPE.string) document[name] = bytes.toString('utf8', start + 4, at - 1);
    if (type === TYPE.object || type === TYPE.array) document[name] = decode(bytes.subarray(start, at));
  }
  return document;
}

async function connectWhenUp() {
  for (;;) {
    const attempt = connect({ host: 'mongo', port: 27017, noDelay: true });
    try {
      await once(attempt, 'connect');
      return attempt;
    } catch {
      await pause(200);
    }
  }
}

const socket = await connectWhenUp();
/** The server answers in the order of the commands. */
const waiting = [];
let received = Buffer.alloc(0);
socket.on('close', () => process.exit(1));
socket.on('data', (chunk) => {
  received = Buffer.concat([received, chunk]);
  while (received.length >= 4 && received.length >= received.readInt32LE(0)) {
    const length = received.readInt32LE(0);
    waiting.shift()(decode(received.subarray(BODY_OFFSET, length)));
    received = received.subarray(length);
  }
});

async function command(fields) {
  const body = encode({ ...fields, $db: 'gallery' });
  socket.write(Buffer.concat([int32(BODY_OFFSET + body.length, 1, 0, OP_MSG, 0), Buffer.of(0), body]));
  const reply = await new Promise((resolve) => waiting.push(resolve));
  if (reply.ok !== 1 || reply.writeErrors || reply.writeConcernError) throw new Error(JSON.stringify(reply));
  return reply;
}

/** Without it, MongoDB acknowledges a write that a power cut would lose. */
const writeConcern = { j: true };
const KEY = '_id';

export const store = {
  add: (kind, id) => command({ update: kind, updates: [{ q: { [KEY]: id }, u: {}, upsert: true }], writeConcern }),
  async list(kind) {
    const { cursor } = await command({ find: kind, batchSize: 1_000_000, singleBatch: true });
    return Object.values(cursor.firstBatch).map((document) => document[KEY]);
  },
  remove: (kind, id) =>
    command({ delete: kind, deletes: [{ q: id === undefined ? {} : { [KEY]: id }, limit: 0 }], writeConcern }),
};
