/** The program that checks or compares one database: orders on its input, the answer on its output. */
import { constants, setPriority } from 'node:os';
import { json } from 'node:stream/consumers';
import { messageOf } from '../errors.ts';
import { type Check, type Comparison, differenceOf, verdictOf } from './inspection.ts';

const orders = (await json(process.stdin)) as Check | Comparison;
// Nobody waits for a comparison, and it reads the whole database.
if (orders.kind !== 'check') setPriority(constants.priority.PRIORITY_LOW);
const follow = async (): Promise<unknown> => (orders.kind === 'check' ? verdictOf(orders) : await differenceOf(orders));
const answer = await follow().then(
  (found) => ({ kind: 'done', found }),
  (error: unknown) => ({ kind: 'failed', because: messageOf(error) }),
);
process.stdout.write(JSON.stringify(answer));
