/** The program that checks or compares one database. Reads its orders from stdin, and writes the result to stdout. */
import { constants, setPriority } from 'node:os';
import { json } from 'node:stream/consumers';
import { messageOf } from '@idunn/kernel';
import { type Check, type Comparison, differenceOf, verdictOf } from './inspection.ts';

const orders = (await json(process.stdin)) as Check | Comparison;
// This reads the whole database, possibly beside the running service. So lower the priority, unless a failover or a
// restore is waiting.
if (orders.kind !== 'check' || orders.isRoutine === true) setPriority(constants.priority.PRIORITY_LOW);
const follow = async (): Promise<unknown> => (orders.kind === 'check' ? verdictOf(orders) : await differenceOf(orders));
const answer = await follow().then(
  (found) => ({ kind: 'done', found }),
  (error: unknown) => ({ kind: 'failed', because: messageOf(error) }),
);
process.stdout.write(JSON.stringify(answer));
