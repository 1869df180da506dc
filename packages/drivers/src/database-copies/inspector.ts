/** The program that checks or compares one database: orders on its input, the answer on its output. */
import { constants, setPriority } from 'node:os';
import { json } from 'node:stream/consumers';
import { messageOf } from '../errors.ts';
import { faultOf, type Inspection } from './inspection.ts';

const orders = (await json(process.stdin)) as Inspection;
// Nobody waits for a comparison, and it reads the whole database.
if (orders.kind !== 'check') setPriority(constants.priority.PRIORITY_LOW);
const answer = await faultOf(orders).then(
  (fault) => ({ kind: 'done', fault }),
  (error: unknown) => ({ kind: 'failed', because: messageOf(error) }),
);
process.stdout.write(JSON.stringify(answer));
